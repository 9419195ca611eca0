using OrleansGeo.Reports;
using OrleansGeo.Requests;

namespace OrleansGeo;

// The first four ask all nodes, and name those that have not answered in two seconds. The others are about the called node.
public partial interface IGeoStore
{
    /// <summary>Returns the figures of the statements of SQL in a database.</summary>
    internal sealed Task<GeoResult<StatementList>> ListStatementsAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListStatements(database), options, cancellation);

    /// <summary>Discards these figures and the evidence for advice. Returns the nodes that may have kept theirs.</summary>
    internal sealed Task<GeoResult<Listing<MissingNode>>> ResetStatementsAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ResetStatements(database), options, cancellation);

    /// <summary>Returns the changes of tables that would have made the recent work cheaper.</summary>
    internal sealed Task<GeoResult<AdviceList>> ListAdviceAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListAdvice(database), options, cancellation);

    /// <summary>Returns the sizes of the tables and indexes of a database.</summary>
    internal sealed Task<GeoResult<SizeList>> ListSizesAsync(string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ListSizes(database), options, cancellation);

    /// <summary>Returns the figures of the statements in one database, or in all for null.</summary>
    internal sealed Task<GeoResult<Listing<StatementFigures>>> GetNodeStatementsAsync(
        long? databaseId, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetNodeStatements(databaseId), options, cancellation);

    /// <summary>Discards figures. Null stands for all databases, or for all statements and the use of tables.</summary>
    internal sealed Task<GeoResult<DiscardedStatements>> ResetNodeStatementsAsync(
        string? database, long? statement, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ResetNodeStatements(database, statement), options, cancellation);

    /// <summary>Returns the recent use of the tables of a database.</summary>
    internal sealed Task<GeoResult<NodeTableUse>> GetNodeTableUseAsync(
        string database, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetNodeTableUse(database), options, cancellation);

    /// <summary>Returns the size of each index in each replica of its partition.</summary>
    internal sealed Task<GeoResult<Listing<ReplicaSize>>> GetReplicaSizesAsync(
        ImmutableArray<StoredIndex> indexes, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new GetReplicaSizes(indexes), options, cancellation);
}
