namespace OrleansGeo.Protocol;

/// <summary>The kinds of <see cref="SeedAdmissionMessage"/>.</summary>
internal enum SeedAdmissionKind : byte
{
    /// <summary>The sender is a seed node with a new disk, and asks whether it may start.</summary>
    Request = 1,

    /// <summary>The sender has durably recorded this disk, and knows no other disk of the node.</summary>
    Granted = 2,

    /// <summary>The sender knows that the node has run with another disk.</summary>
    Refused = 3,
}

/// <summary>Admits a seed node at its first start. It travels in an envelope of its own.</summary>
[Encoded]
internal sealed class SeedAdmissionMessage : NodeMessage
{
    public required SeedAdmissionKind Kind { get; init; }

    /// <summary>The random id of the asking node's disk.</summary>
    public required ulong Disk { get; init; }
}
