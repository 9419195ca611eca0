using OrleansGeo.Simulation.Checkers.Transactions;

namespace OrleansGeo.Simulation.Checkers;

/// <summary>A version that no client wrote: the cluster moved the row to another region, and its value stayed.</summary>
/// <param name="Table">The table.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="From">The version before the move.</param>
/// <param name="To">The version that the move made.</param>
public sealed record RowMove(string Table, string Key, HlcTimestamp From, HlcTimestamp To);

/// <summary>
/// Removes moves from histories, for the checkers that expect one version for each write. The version of a move becomes that of the write
/// before it.
/// </summary>
public sealed class RowMoves(IReadOnlyList<RowMove> moves)
{
    private readonly ILookup<string, RowMove> _byKey = moves.ToLookup(static move => move.Key);
    private readonly ILookup<string, RowMove> _byName = moves.ToLookup(static move => $"{move.Table}/{move.Key}");

    /// <summary>A compare-and-set may be refused only because a move replaced its version. Such a refusal counts as no answer.</summary>
    public History Without(History history) => new(history.Operations.Select(operation => operation switch
    {
        { Kind: OperationKind.Read } => operation with { Version = Origin(_byName[operation.Key], operation.Version) },
        { Kind: OperationKind.CompareAndSet, Applied: false }
            when _byName[operation.Key].Any(move => move.From == operation.ExpectedVersion) =>
            operation with { Outcome = OperationOutcome.Failed, Applied = null },
        _ => operation with { ExpectedVersion = Origin(_byName[operation.Key], operation.ExpectedVersion) },
    }));

    /// <summary>Keys of transactions are unique across tables.</summary>
    public TransactionHistory Without(TransactionHistory history) =>
        new(history.Transactions.Select(transaction => transaction with { Operations = [.. transaction.Operations.Select(Without)] }));

    /// <summary>The versions of a key, which is given as <c>table/key</c>.</summary>
    public IReadOnlyList<KeyVersion> Without(string name, IEnumerable<KeyVersion> versions) =>
        [.. versions.Where(version => _byName[name].All(move => move.To != version.Version))];

    private MicroOperation Without(MicroOperation operation) => operation switch
    {
        MicroOperation.Read read => read with { Version = Origin(_byKey[read.Key], read.Version) },
        MicroOperation.Scan { Rows: { } rows } scan => scan with { Rows = [.. rows.Select(Without)] },
        _ => operation,
    };

    private static HlcTimestamp? Origin(IEnumerable<RowMove> moves, HlcTimestamp? version) =>
        moves.FirstOrDefault(move => move.To == version) is { } move ? Origin(moves, move.From) : version;
}
