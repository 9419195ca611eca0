using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>Errors of open transactions.</summary>
internal static class OpenTransactionErrors
{
    /// <summary>The error code of a transaction that has ended because of a conflict.</summary>
    public const string ConflictCode = "transaction-conflict";

    /// <summary>The error code of a transaction with too many reads or writes.</summary>
    public const string TooManyCode = "too-many-steps";

    public static GeoError TableChanged { get; } = Conflict("a table that the transaction uses was changed");

    public static GeoError Conflict(string what) => new(
        GeoErrorKind.Conflict, ConflictCode, $"{what}; nothing was written, and the transaction has ended: begin it again");

    /// <summary>Others have written what the transaction has read. The key is null if it is not known.</summary>
    public static GeoError RowChanged(SystemView view, TransactionState transaction, Key? key, OtherWriter writer = default) =>
        ConflictAt(view, transaction, key, "was changed by others since it was read", writer)
        ?? Conflict("rows that the transaction has read were changed by others");

    public static GeoError RowExpired(SystemView view, TransactionState transaction, Key? key) =>
        ConflictAt(view, transaction, key, "has expired since it was read", writer: default)
        ?? Conflict("a row that the transaction has read has expired since");

    public static GeoError Lost(string node, string why) => new(
        GeoErrorKind.Conflict,
        "transaction-lost",
        $"the transaction was open on node {node}, which {why}; its uncommitted writes are lost: begin it again",
        "id",
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add("node", node));

    public static GeoError Unknown() => new(
        GeoErrorKind.NotFound, "transaction-not-found", "there is no such transaction: it has ended, or was idle for too long", "id");

    public static GeoError Ended(string how) => new(
        GeoErrorKind.Unprocessable, "transaction-ended", $"the transaction is already {how}", "id");

    public static GeoError InDoubt() => new(
        GeoErrorKind.Unprocessable,
        "transaction-in-doubt",
        "the commit of the transaction was sent and its outcome is not known; send the commit again to find out",
        "id");

    public static GeoError ReadOnly() => new(
        GeoErrorKind.Unprocessable, "transaction-read-only", "the transaction is read-only", "writes");

    public static GeoError Busy() => new(
        GeoErrorKind.Conflict, "transaction-busy", "an earlier step of the transaction is still running", "id", RetryAfterMs: 50);

    public static GeoError TooMany(string field, string what, int limit) => new(
        GeoErrorKind.TooLarge, TooManyCode, $"{what}; the limit is {limit}", field);

    // A key in a scanned span may be that of a row, or of an entry of an index, which the transaction has never seen.
    private static GeoError? ConflictAt(SystemView view, TransactionState transaction, Key? stored, string what, OtherWriter writer)
    {
        if (stored is not { } key || !TableKeys.TryDecodeRow(key.Span, out var partition, out var indexId, out var columns)
            || view.TableOf(partition)?.Info is not { } table)
        {
            return null;
        }

        var facts = ImmutableSortedDictionary<string, string>.Empty.Add("table", table.Spec.Name);
        facts = transaction.NamesWriters ? WithWriter(facts, view, writer) : facts;
        if (indexId == TableKeys.PrimaryIndex || transaction.Reads.Rows.ContainsKey(key))
        {
            var row = string.Join('/', transaction.Reads.Rows.TryGetValue(key, out var read) ? read.Key : [.. columns]);
            return Conflict($"the row {row} of {table.Spec.Name} {what}") with { Facts = facts.Add("key", row) };
        }

        if (RowLayout.Of(table).Indexes.FirstOrDefault(one => one.State.Id == indexId)?.Spec is not { } index)
        {
            return null;
        }

        var values = string.Join('/', columns.Take(index.Columns.Length));
        return Conflict($"a row of {table.Spec.Name} with {values} in the index {index.Name} {what}") with
        {
            Facts = facts.Add("index", index.Name).Add("values", values),
        };
    }

    private static ImmutableSortedDictionary<string, string> WithWriter(
        ImmutableSortedDictionary<string, string> facts, SystemView view, OtherWriter writer)
    {
        facts = writer.CommittedAt > HlcTimestamp.Zero ? facts.Add(SqlFacts.Writer, writer.CommittedAt.ToString()) : facts;
        return writer.Node.IsSome ? facts.Add(SqlFacts.WriterNode, view.NameOf(writer.Node)) : facts;
    }
}
