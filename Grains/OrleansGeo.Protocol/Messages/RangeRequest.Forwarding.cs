using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>A table as the node that forwards a request knows it.</summary>
/// <param name="Database">The database.</param>
/// <param name="Table">The name that the request uses.</param>
/// <param name="Version">The version of its record in the catalog.</param>
[Encoded]
internal sealed record ForwardedTable(string Database, string Table, HlcTimestamp Version);

internal closed partial record RangeOperation
{
    /// <summary>
    /// A client's whole request, for the gateway of a node in the region of its rows. The answer is a <see cref="RangeOutcome.Executed"/>;
    /// any other outcome says that nothing was executed.
    /// </summary>
    /// <param name="Request">The request in the format of <see cref="Wire.StoreWire"/>.</param>
    /// <param name="Name">The name under which a write is recorded.</param>
    /// <param name="Tables">The tables of the request. A node that knows other versions does not execute it.</param>
    /// <param name="Session">The timestamp of the client's session; zero without one.</param>
    [Encoded(77)]
    public sealed record Forward(
        ImmutableArray<byte> Request, RequestName Name, ImmutableArray<ForwardedTable> Tables, HlcTimestamp Session) : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to a <see cref="RangeOperation.Forward"/>.</summary>
    /// <param name="Answer">The result or error in the format of <see cref="Wire.StoreWire"/>.</param>
    /// <param name="Seen">The highest timestamp at which the request read or wrote.</param>
    /// <param name="ServedBy">The node that answered last.</param>
    /// <param name="Leaseholder">The leaseholder of the range that answered last, if it is known.</param>
    /// <param name="HomeLeaseholder">The leaseholder of the range to which the request was addressed, if it is known.</param>
    /// <param name="Path">The hops for which the request waited there.</param>
    [Encoded(77)]
    public sealed record Executed(
        ImmutableArray<byte> Answer, HlcTimestamp Seen, NodeId ServedBy, NodeId Leaseholder, NodeId HomeLeaseholder, WanPath? Path)
        : RangeOutcome;
}
