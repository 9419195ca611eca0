namespace OrleansGeo;

/// <summary>The isolation of a transaction from concurrent ones. See <c>docs/consistency.md</c>.</summary>
public enum TransactionIsolation : byte
{
    /// <summary>
    /// All transactions behave as if they ran one after the other. Transactions that use a common key are ordered as they were
    /// acknowledged, and those of one session in the order of the session.
    /// </summary>
    Serializable = 1,

    /// <summary>
    /// As <see cref="Serializable"/>, and all transactions are ordered as they were acknowledged, whatever keys they use.
    /// </summary>
    Strict = 2,
}

/// <summary>
/// A one-shot transaction: the server receives all steps in one request, and executes all of them at one timestamp, or none.
/// </summary>
/// <param name="Isolation">The isolation level.</param>
/// <param name="Reads">The rows to return, as they are before the writes.</param>
/// <param name="Conditions">The conditions that must hold before the writes. Otherwise nothing is written.</param>
/// <param name="Writes">The rows to write, each only once.</param>
[Encoded]
public sealed record TransactionRequest(
    TransactionIsolation Isolation,
    ImmutableArray<TransactionRead> Reads,
    ImmutableArray<TransactionCondition> Conditions,
    ImmutableArray<TransactionWrite> Writes);

/// <summary>A row that a transaction reads.</summary>
/// <param name="Table">A table of the transaction's database.</param>
/// <param name="Key">All primary key values.</param>
[Encoded]
public sealed record TransactionRead(string Table, ImmutableArray<Datum> Key);

/// <summary>A row that a transaction writes.</summary>
/// <param name="Table">A table of the transaction's database.</param>
/// <param name="Write">The write. All kinds are allowed.</param>
[Encoded]
public sealed record TransactionWrite(string Table, RowWrite Write);

/// <summary>A condition on one row, which must hold for the transaction to succeed. Closed.</summary>
/// <param name="Table">A table of the transaction's database.</param>
/// <param name="Key">All primary key values.</param>
[Encoded]
public abstract record TransactionCondition(string Table, ImmutableArray<Datum> Key)
{
    /// <summary>The row exists, or does not exist.</summary>
    [Encoded(1)]
    public sealed record Existence(string Table, ImmutableArray<Datum> Key, bool Exists) : TransactionCondition(Table, Key);

    /// <summary>The row exists and has this version.</summary>
    [Encoded(2)]
    public sealed record VersionIs(string Table, ImmutableArray<Datum> Key, HlcTimestamp Version) : TransactionCondition(Table, Key);

    /// <summary>The row exists, and a comparison of one of its columns is true. A null column satisfies no condition.</summary>
    [Encoded(3)]
    public sealed record Field(string Table, ImmutableArray<Datum> Key, ScanCondition Condition) : TransactionCondition(Table, Key);
}

/// <summary>The result of a transaction.</summary>
/// <param name="CommitTimestamp">The timestamp of the transaction, which is the version of all rows that it wrote.</param>
/// <param name="Reads">The requested rows, in the order of the request; null if a row does not exist.</param>
/// <param name="Writes">The rows that were written, in the order of the request.</param>
[Encoded]
public sealed record TransactionResult(
    HlcTimestamp CommitTimestamp, ImmutableArray<VersionedRow?> Reads, ImmutableArray<TransactionWritten> Writes);

/// <summary>A row that a transaction wrote.</summary>
/// <param name="Key">The key, with default values filled in.</param>
/// <param name="Version">The new version of the row; after a delete, that of the deletion.</param>
/// <param name="Created">True if the row did not exist before.</param>
[Encoded]
public sealed record TransactionWritten(ImmutableArray<Datum> Key, HlcTimestamp Version, bool Created);
