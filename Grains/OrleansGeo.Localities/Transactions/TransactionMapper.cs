using System.Security.Cryptography;

namespace OrleansGeo.Localities;

/// <summary>A transaction as ranges see it.</summary>
/// <param name="Reads">Stored keys of the rows to return, in the requested order.</param>
/// <param name="Conditions">The conditions, in the given order.</param>
/// <param name="Writes">The writes, in the given order; no key twice.</param>
/// <param name="WriteKeys">The key of each write as the user sees it, with defaults filled in.</param>
internal sealed record MappedTransaction(
    ImmutableArray<Key> Reads,
    ImmutableArray<MappedCondition> Conditions,
    ImmutableArray<KeyWrite> Writes,
    ImmutableArray<ImmutableArray<Datum>> WriteKeys);

/// <summary>A condition of a transaction on one stored key.</summary>
/// <param name="Check">The check of the stored row.</param>
/// <param name="Condition">The condition as the user sent it.</param>
internal sealed record MappedCondition(KeyCheck Check, TransactionCondition Condition);

/// <summary>
/// Maps transactions as users send them to keys and values as ranges store them. It checks limits, tables, columns, types, and that no row
/// is written twice. Nothing here depends on the node: two gateways map one request to the same bytes, generated values included.
/// </summary>
internal static class TransactionMapper
{
    /// <summary>The tables a transaction names, each once, in the order in which it first names them.</summary>
    public static ImmutableArray<string> TableNames(TransactionRequest transaction) =>
    [
        .. transaction.Reads.Select(read => read.Table)
            .Concat(transaction.Conditions.Select(condition => condition.Table))
            .Concat(transaction.Writes.Select(write => write.Table))
            .Distinct(),
    ];

    /// <summary>Checks what can be checked before the tables are known. Returns null, or the error.</summary>
    public static GeoError? Check(TransactionRequest transaction)
    {
        if (transaction.Isolation is < TransactionIsolation.Serializable or > TransactionIsolation.Strict)
        {
            return UnknownIsolation;
        }

        // Each comparison reads its row again, so each counts as a condition.
        var (reads, writes) = (transaction.Reads.Length, transaction.Writes.Length);
        var conditions = transaction.Conditions.Sum(static one =>
            one is TransactionCondition.Field { Condition: { IsGroup: true } group } ? Math.Max(1, group.Comparisons().Count()) : 1);
        return reads + conditions + writes == 0
            ? new(GeoErrorKind.Invalid, "empty-transaction", "the transaction has no reads, conditions or writes", "writes")
            : TooMany("reads", reads) ?? TooMany("conditions", conditions) ?? TooMany("writes", writes)
                ?? Upserts.RefuseIn(transaction.Writes);
    }

    /// <summary>Maps a transaction. Returns null, or an error whose field names the invalid step.</summary>
    /// <param name="transaction">The transaction as the user sent it.</param>
    /// <param name="tables">The tables of <see cref="TableNames"/> by name, without those that do not exist.</param>
    /// <param name="requestId">The request id, from which generated values are derived.</param>
    /// <param name="mapped">The transaction as ranges see it.</param>
    public static GeoError? TryMap(
        TransactionRequest transaction, IReadOnlyDictionary<string, TableDescriptor> tables, ReadOnlySpan<byte> requestId,
        out MappedTransaction mapped)
    {
        mapped = null!;
        if (Check(transaction) is { } invalid)
        {
            return invalid;
        }

        var reads = ImmutableArray.CreateBuilder<Key>(transaction.Reads.Length);
        foreach (var (name, key) in transaction.Reads)
        {
            if (TryKey(tables, name, key, out _, out var rowKey) is { } error)
            {
                return At("reads", reads.Count, error);
            }

            reads.Add(rowKey);
        }

        var conditions = ImmutableArray.CreateBuilder<MappedCondition>(transaction.Conditions.Length);
        foreach (var condition in transaction.Conditions)
        {
            if (TryCondition(tables, condition, out var one) is { } error)
            {
                return At("conditions", conditions.Count, error);
            }

            conditions.Add(one);
        }

        if (TryWrites(transaction.Writes, tables, requestId, out var writes, out var writeKeys) is { } refused)
        {
            return refused;
        }

        mapped = new(reads.MoveToImmutable(), conditions.MoveToImmutable(), writes, writeKeys);
        return null;
    }

    /// <summary>
    /// Returns the id from which the generated values of one write are derived. It differs for each write, so two inserts make two rows.
    /// </summary>
    public static byte[] WriteId(ReadOnlySpan<byte> requestId, int position)
    {
        var text = new CodecWriter(32);
        text.WriteBytes(requestId);
        text.WriteInt32(position);
        return SHA256.HashData(text.Written)[..16];
    }

    /// <summary>
    /// The transaction without generated values, and without trailing zeros of decimals. Two that differ in nothing else are the same
    /// request.
    /// </summary>
    public static TransactionRequest WithoutTrailingZeros(TransactionRequest transaction) => transaction with
    {
        Reads = [.. transaction.Reads.Select(static read => read with { Key = Plain(read.Key) })],
        Conditions = [.. transaction.Conditions.Select(static condition => condition switch
        {
            TransactionCondition.Existence existence => existence with { Key = Plain(existence.Key) },
            TransactionCondition.VersionIs version => version with { Key = Plain(version.Key) },
            TransactionCondition.Field field => field with
            {
                Key = Plain(field.Key),
                Condition = field.Condition.Replace(static one => one with { Literal = one.Literal.WithoutTrailingZeros() }),
            },
            _ => condition,
        })],
        Writes = [.. transaction.Writes.Select(static write => write with { Write = Plain(write.Write.Sent ?? write.Write) })],
    };

    private static RowWrite Plain(RowWrite write) => write with
    {
        Key = Plain(write.Key),
        Values = [.. write.Values.Select(static value => KeyValuePair.Create(value.Key, value.Value.WithoutTrailingZeros()))],
    };

    private static ImmutableArray<Datum> Plain(ImmutableArray<Datum> key) => [.. key.Select(static value => value.WithoutTrailingZeros())];

    private static GeoError? TryWrites(
        ImmutableArray<TransactionWrite> given, IReadOnlyDictionary<string, TableDescriptor> tables, ReadOnlySpan<byte> requestId,
        out ImmutableArray<KeyWrite> writes, out ImmutableArray<ImmutableArray<Datum>> keys)
    {
        (writes, keys) = ([], []);
        var mapped = ImmutableArray.CreateBuilder<KeyWrite>(given.Length);
        var completed = ImmutableArray.CreateBuilder<ImmutableArray<Datum>>(given.Length);
        var firsts = new Dictionary<Key, int>();
        var bytes = 0L;
        for (var i = 0; i < given.Length; i++)
        {
            if (!tables.TryGetValue(given[i].Table, out var table))
            {
                return At("writes", i, NoTable(given[i].Table));
            }

            if (RowMapper.TryMap(table, given[i].Write, WriteId(requestId, i), out var key, out var write) is { } error)
            {
                return At("writes", i, error);
            }

            if (!firsts.TryAdd(write.Key, i))
            {
                return At("writes", i, new(
                    GeoErrorKind.Unprocessable,
                    "duplicate-write",
                    $"writes[{firsts[write.Key]}] writes the same row; a transaction can write a row only once"));
            }

            bytes += write.Bytes;
            mapped.Add(write);
            completed.Add(key);
        }

        (writes, keys) = (mapped.MoveToImmutable(), completed.MoveToImmutable());
        return bytes <= GeoLimits.TransactionBytesMax ? null : TransactionRefusals.TooLarge(bytes);
    }

    private static GeoError? TryCondition(
        IReadOnlyDictionary<string, TableDescriptor> tables, TransactionCondition condition, out MappedCondition mapped)
    {
        mapped = null!;
        if (TryKey(tables, condition.Table, condition.Key, out var table, out var key) is { } error)
        {
            return error;
        }

        if (condition is not TransactionCondition.Field field)
        {
            mapped = new(new(key, PreconditionOf(condition), null, false), condition);
            return null;
        }

        var layout = RowLayout.Of(table);
        if (RowFilter.Check(layout, field.Condition) is { } senseless)
        {
            return senseless;
        }

        mapped = new(new(key, Precondition.None, RowCheck.Of(layout, field.Condition, condition.Key), false), condition);
        return null;
    }

    private static Precondition PreconditionOf(TransactionCondition condition) => condition switch
    {
        TransactionCondition.Existence existence => existence.Exists ? Precondition.Exists : Precondition.Absent,
        TransactionCondition.VersionIs same => Precondition.VersionIs(same.Version),
        _ => Precondition.None,
    };

    private static GeoError? TryKey(
        IReadOnlyDictionary<string, TableDescriptor> tables, string name, ImmutableArray<Datum> key, out TableDescriptor table,
        out Key rowKey)
    {
        rowKey = default;
        return tables.TryGetValue(name, out table!) ? RowMapper.TryKey(table, key, out rowKey) : NoTable(name);
    }

    private static GeoError NoTable(string name) =>
        new(GeoErrorKind.NotFound, "table-not-found", $"the transaction's database has no table {name}", "table");

    private static GeoError? TooMany(string field, int steps) => steps <= GeoLimits.TransactionStepsMax
        ? null
        : new(
            GeoErrorKind.TooLarge,
            "too-many-steps",
            $"the transaction has {steps} {field}; the limit is {GeoLimits.TransactionStepsMax}",
            field);

    /// <summary>The isolation level does not exist.</summary>
    public static GeoError UnknownIsolation { get; } =
        new(GeoErrorKind.Invalid, "unknown-isolation", "the isolation must be serializable or strict", "isolation");

    /// <summary>Returns the error of one step. Its field becomes the path from the request.</summary>
    public static GeoError At(string steps, int position, GeoError error) =>
        error with { Field = error.Field is null ? $"{steps}[{position}]" : $"{steps}[{position}].{error.Field}" };
}

/// <summary>Errors of transactions that the stored rows do not allow.</summary>
internal static class TransactionRefusals
{
    private const string TooLargeCode = "transaction-too-large";

    private const string CommittedAt = "committedAt";

    public static GeoError RowTooLarge { get; } = new(
        GeoErrorKind.TooLarge, "row-too-large", $"the row or one of its index entries would take more than {RowLimit.BytesMax} bytes");

    /// <summary>A condition does not hold.</summary>
    /// <param name="position">Its position, from 0.</param>
    /// <param name="condition">The condition.</param>
    /// <param name="found">The version of the stored row; zero when there is none.</param>
    public static GeoError Condition(int position, TransactionCondition condition, HlcTimestamp found)
    {
        var what = found == HlcTimestamp.Zero ? "absent" : found.ToString();
        var why = found == HlcTimestamp.Zero ? "does not exist" : condition switch
        {
            TransactionCondition.Existence => "exists",
            TransactionCondition.VersionIs => $"has the version {found}",
            _ => "exists, but does not match",
        };
        return new(
            GeoErrorKind.PreconditionFailed,
            "condition-failed",
            $"conditions[{position}] does not hold: the row {string.Join('/', condition.Key)} of {condition.Table} {why}; "
            + "nothing was written",
            $"conditions[{position}]",
            Facts: ImmutableSortedDictionary<string, string>.Empty.Add("table", condition.Table).Add("found", what));
    }

    /// <summary>Converts the refusal of a request to an error.</summary>
    /// <param name="request">The request.</param>
    /// <param name="tables">Its tables by name.</param>
    /// <param name="refused">The refusal, with the position in the request.</param>
    public static GeoError Of(TransactionRequest request, IReadOnlyDictionary<string, TableDescriptor> tables, RangeOutcome.Refused refused)
    {
        // Earlier builds recorded some refusals with a position in the gateway's plan. Such records are kept for 24 hours.
        var position = refused.Position;
        return refused.Reason == RefusalReason.EntryTooLarge ? StoresTooMuch
            : refused.Reason == RefusalReason.Check
            ? position >= 0 && position < request.Conditions.Length
                ? Condition(position, request.Conditions[position], refused.Current)
                : Overtaken
            : position >= 0 && position < request.Writes.Length
                ? Write(position, RowWrites.Refusal(tables[request.Writes[position].Table], refused))
                : Overtaken;
    }

    /// <summary>The request was refused because of a concurrent change, and it is not known which of its steps was affected.</summary>
    public static GeoError Overtaken { get; } = new(
        GeoErrorKind.Conflict,
        "row-overtaken",
        "another request changed a row of this request, and nothing was written; send it again with another idempotency key");

    /// <summary>Returns the error of a write, which is the same as for a single write outside of a transaction.</summary>
    /// <param name="position">Its position, from 0.</param>
    /// <param name="alone">The error of the single write.</param>
    public static GeoError Write(int position, GeoError alone) => alone with { Field = $"writes[{position}]" };

    /// <summary>True for an error of <see cref="TooLarge"/>.</summary>
    public static bool IsTooLarge(GeoError error) => error.Code == TooLargeCode;

    /// <summary>The transaction writes more bytes than the limit.</summary>
    public static GeoError TooLarge(long bytes, int bytesMax = GeoLimits.TransactionBytesMax) => new(
        GeoErrorKind.TooLarge,
        TooLargeCode,
        $"the transaction writes {bytes} bytes; the limit is {bytesMax}",
        "writes");

    /// <summary>The transaction is within the limit, but what it stores is not.</summary>
    public static GeoError StoresTooMuch { get; } = new(
        GeoErrorKind.TooLarge,
        TooLargeCode,
        $"the whole rows and their index entries would take more than {GeoLimits.TransactionBytesMax} bytes; write fewer rows at once",
        "writes");

    /// <summary>The sum of an increment does not fit its column's type.</summary>
    public static GeoError OutOfRange() =>
        new(GeoErrorKind.Unprocessable, "out-of-range", "the sum does not fit the column's type; nothing was written");

    public static GeoError Unknown => new(
        GeoErrorKind.OutcomeUnknown,
        "outcome-unknown",
        "the outcome of the transaction is not known; retry with the same idempotency key to find out");

    /// <summary>
    /// Returns the error for the client. One of a lock says that nothing was written, which is not known while an earlier write may still
    /// be executed.
    /// </summary>
    public static GeoError Report(RequestState scope, GeoError error) =>
        scope.HasOpenWrite && (LockErrors.IsDeadlock(error) || LockErrors.IsUnavailable(error)) ? Unknown : error;

    /// <summary>The answer to a repeated request that has taken effect, but whose rows cannot be reached or are no longer kept.</summary>
    public static GeoError CommittedWithoutResult(HlcTimestamp at) => new(
        GeoErrorKind.OutcomeUnknown,
        "outcome-unknown",
        $"the request was committed at {at}, but its results could not be read again",
        Facts: ImmutableSortedDictionary<string, string>.Empty.Add(CommittedAt, at.ToString()));

    /// <summary>True for the error of <see cref="CommittedWithoutResult"/>.</summary>
    public static bool IsCommitted(GeoError? error) => error?.Facts?.ContainsKey(CommittedAt) == true;
}
