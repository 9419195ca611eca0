namespace OrleansGeo.Descriptions;

/// <summary>
/// A failure that is not survived. Nodes of all versions send it as text, in <see cref="SurvivalShortfall.Loss"/>, so the forms of that
/// text never change. Pure.
/// </summary>
/// <param name="Kind">The kind of failure.</param>
/// <param name="Name">The node, zone or region that is lost; empty if nothing is.</param>
/// <param name="Region">The region of a zone; otherwise null.</param>
internal sealed record SurvivalLoss(LossKind Kind, string Name, string? Region = null)
{
    /// <summary>No further failure: the ranges have no quorum already.</summary>
    public static SurvivalLoss Nothing { get; } = new(LossKind.Nothing, string.Empty);

    /// <summary>Reads a text. Returns null if its form is unknown.</summary>
    public static SurvivalLoss? Parse(string text) => text.Split(' ', 2) switch
    {
        ["nothing"] => Nothing,
        ["node", var node] => new(LossKind.Node, node),
        ["zone", var place] when place.Split(" of ", 2) is [var zone, var region] => new(LossKind.Zone, zone, region),
        ["region", var region] => new(LossKind.Region, region),
        _ => null,
    };

    /// <summary>Returns the text.</summary>
    public string Format() => Kind switch
    {
        LossKind.Node => $"node {Name}",
        LossKind.Zone => $"zone {Name} of {Region}",
        LossKind.Region => $"region {Name}",
        _ => "nothing",
    };
}

/// <summary>The kinds of failures, from the smallest to the largest.</summary>
internal enum LossKind
{
    Nothing,
    Node,
    Zone,
    Region,
}
