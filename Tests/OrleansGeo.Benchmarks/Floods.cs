namespace OrleansGeo.Benchmarks;

/// <summary>The largest requests of each kind that the limits allow, from one caller. Each returns whether it succeeded.</summary>
internal sealed class Floods(IGeoStore store, int rows)
{
    /// <summary>So many of the largest transactions fit into the memory that one caller may use.</summary>
    public const int LargeAtOnce = 8;

    private const int Writes = 1_000;
    private const int LargeValueBytes = 16_000;
    private static readonly RequestOptions s_options = new(TimeSpan.FromMinutes(1)) { Source = new("flood", null, null, null) };
    private static readonly ScanRequest s_page = new([], null, null, [], false, GeoLimits.PageRowsMax, null);
    private static readonly ScanRequest s_rare = s_page with { Where = [new("n", ScanOperator.Equal, Datum.FromInt64(-1))] };
    private readonly List<HlcTimestamp> _filledAt = [];

    public static RowWrite PutOf(long key, int bytes = 64) => new(
        WriteKind.Put, [Datum.FromInt64(key)], [new("v", Datum.FromBytes(new byte[bytes])), new("n", Datum.FromInt64(key))],
        Precondition.None);

    public (string Word, string Name, Func<Prng, Task<bool>> Send)[] All() =>
    [
        ("none", "none", static _ => PauseAsync()),
        ("count", "counts with a condition", _ => CountAsync()),
        ("page", "pages of 10,000 rows", ScanAsync),
        ("read", "reads of 1,000 keys", ReadAsync),
        ("feed", "pages of a change feed", ReadChangesAsync),
        ("open", "open transactions that scan 100,000 rows", ScanAndCommitAsync),
        ("batch", "batches of 1,000 writes", WriteBatchAsync),
        ("transaction", "transactions of 1,000 writes", prng => IsOkAsync(TransactAsync(Run(prng), 64))),
        ("large", "transactions of 16 MB", prng => IsOkAsync(TransactAsync(Run(prng), LargeValueBytes))),
    ];

    /// <summary>Writes the rows of the table.</summary>
    public async Task FillAsync()
    {
        foreach (var keys in Enumerable.Range(0, rows).Chunk(Writes))
        {
            var written = await TransactAsync(keys, 64);
            _filledAt.Add(written.Value?.Writes[0].Version ?? throw new BenchFailedException($"a request failed: {written.Error}"));
        }
    }

    private static async Task<bool> IsOkAsync<T>(Task<GeoResult<T>> answer)
        where T : class => (await answer).IsOk;

    private static async Task<bool> PauseAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(1));
        return true;
    }

    private ScanRequest From(Prng prng, ScanRequest scan) => scan with { From = [Datum.FromInt64(prng.Below(rows / 2))] };

    private IEnumerable<int> Run(Prng prng) => Enumerable.Range((int)prng.Below(rows / Writes) * Writes, Writes);

    private Task<bool> CountAsync() => IsOkAsync(store.CountRowsAsync(BenchCluster.Table, s_rare, ReadBound.Strong, s_options, default));

    // The first page has only a cursor.
    private async Task<bool> ReadChangesAsync(Prng prng)
    {
        var feed = new ChangeRequest(
            BenchCluster.Database, BenchCluster.Table.Table, new ChangeStart.Since(_filledAt[(int)prng.Below(_filledAt.Count)]));
        return await store.ReadChangesAsync(feed, s_options, default) is { Value.Cursor: { } cursor }
            && await IsOkAsync(store.ReadChangesAsync(feed with { Start = new ChangeStart.After(cursor) }, s_options, default));
    }

    private Task<bool> ScanAsync(Prng prng) =>
        IsOkAsync(store.ScanAsync(BenchCluster.Table, From(prng, s_page), ReadBound.Strong, s_options, default));

    private Task<bool> WriteBatchAsync(Prng prng) =>
        IsOkAsync(store.WriteRowsAsync(BenchCluster.Table, [.. Run(prng).Select(static key => PutOf(key))], s_options, default));

    private Task<bool> ReadAsync(Prng prng) => IsOkAsync(store.ReadRowsAsync(
        BenchCluster.Table, [.. Enumerable.Range(0, Writes).Select(_ => ImmutableArray.Create(Datum.FromInt64(prng.Below(rows))))],
        ReadBound.Strong, s_options, default));

    private Task<GeoResult<TransactionResult>> TransactAsync(IEnumerable<int> keys, int bytes)
    {
        var writes = keys.Select(key => new TransactionWrite(BenchCluster.Table.Table, PutOf(key, bytes)));
        return store.TransactAsync(BenchCluster.Database, new(TransactionIsolation.Serializable, [], [], [.. writes]), s_options, default);
    }

    // The commit checks that nothing has changed in the span that was scanned.
    private async Task<bool> ScanAndCommitAsync(Prng prng)
    {
        var begun = await store.BeginTransactionAsync(BenchCluster.Database, new(), s_options, default);
        return begun.IsOk
            && await StepAsync(new TransactionStep.Scan(BenchCluster.Table.Table, From(prng, s_rare)))
            && await StepAsync(new TransactionStep.Write([new(BenchCluster.Table.Table, PutOf(-1 - prng.Below(rows)))]))
            && await StepAsync(new TransactionStep.Commit());

        Task<bool> StepAsync(TransactionStep step) =>
            IsOkAsync(store.StepTransactionAsync(BenchCluster.Database, begun.Value!.Id, step, s_options, default));
    }
}
