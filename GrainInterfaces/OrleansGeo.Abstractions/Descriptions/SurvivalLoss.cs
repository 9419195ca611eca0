namespace OrleansGeo.Descriptions;

/// <summary>A failure that is not survived.</summary>
/// <param name="Kind">The kind of failure.</param>
/// <param name="Name">The node, zone or region that is lost; empty if nothing is.</param>
/// <param name="Region">The region of a zone; otherwise null.</param>
[Encoded]
internal sealed record SurvivalLoss(LossKind Kind, string Name, string? Region = null)
{
    /// <summary>No further failure: the ranges have no quorum already.</summary>
    public static SurvivalLoss Nothing { get; } = new(LossKind.Nothing, string.Empty);

    /// <summary>Returns the text for <see cref="SurvivalShortfall.Loss"/>.</summary>
    public string Format() => Kind switch
    {
        LossKind.Node => $"node {Name}",
        LossKind.Zone => $"zone {Name} of {Region}",
        LossKind.Region => $"region {Name}",
        _ => "nothing",
    };
}

/// <summary>The kinds of failures, from the smallest to the largest.</summary>
internal enum LossKind : byte
{
    Nothing = 1,
    Node = 2,
    Zone = 3,
    Region = 4,
}
