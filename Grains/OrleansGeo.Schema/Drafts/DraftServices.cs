using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>The parts of a gateway that all its drafts share.</summary>
internal sealed class DraftServices
{
    /// <summary>The code of the error for rows that violate a new constraint or index.</summary>
    public const string ViolationCode = "rows-violate";

    private static readonly TimeSpan s_stallMax = TimeSpan.FromMinutes(1);

    private readonly GatewayServices _core;

    public DraftServices(GatewayServices core, RowServices rows)
    {
        (_core, Rows, Commit, Fences, Placement) = (core, rows, new(core), new(core), new(core));
        (Reads, Tests, Recovery) = (new(core, rows.TransactionReads), new(core, rows.FixedReads, rows.Reads), new(core, Commit));
        Receipts = new(core, Commit);
    }

    public RowServices Rows { get; }

    public CatalogCommit Commit { get; }

    public SchemaFences Fences { get; }

    public PlacementPlanner Placement { get; }

    public OpenReads Reads { get; }

    public RowTests Tests { get; }

    public DraftRecovery Recovery { get; }

    public DraftReceipts Receipts { get; }

    public static GeoError Violation(string state, string detail) => DefinitionErrors.Of(state, ViolationCode, detail, "sql");

    /// <summary>Returns the error for work that has failed. Its writes belong to the draft, so their outcome does not matter.</summary>
    public static GeoError Unfinished(RequestState scope, string what) => Unfinished(scope.Whole.LastError, what);

    /// <summary>Does the same for the error of the last call, or null.</summary>
    public static GeoError Unfinished(GeoError? last, string what) => last switch
    {
        { Kind: GeoErrorKind.StorageFull or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable } => last,
        _ when last == TemporaryRoutes.Unreachable => TemporaryRoutes.Unreachable,
        _ => GatewayServices.Deadline(last is null ? $"{what} in time" : $"{what}: {last.Detail}"),
    };

    /// <summary>Returns the state for one step of long work. It has no tables, and its cost does not add up.</summary>
    public static RequestState Step(RequestState scope)
    {
        var step = scope.Fork(s_stallMax);
        step.Schema.ForgetTables();
        return step;
    }

    /// <summary>Repeats a step of long work while ranges are unavailable, so that a short outage does not undo hours.</summary>
    public async Task<(T Value, GeoError? Error)> RepeatAsync<T>(RequestState scope, Func<RequestState, Task<(T, GeoError?)>> work)
    {
        var step = Step(scope);
        for (var round = 0; ; round++)
        {
            var (value, error) = await work(step);
            if (error is null || !SortedRuns.IsOutage(error) || step.IsOver)
            {
                return (value, error is null ? null : Unfinished(error, "the rows could not be copied"));
            }

            await _core.BackOffAsync(step, round);
        }
    }

    /// <summary>Stores sorted writes in tables that only their draft uses, as such a step. Returns the newest version.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="writes">Puts and inserts.</param>
    /// <param name="taken">Receives the keys of the inserts that have found a value, or that follow another with the same key.</param>
    public async Task<(HlcTimestamp Newest, GeoError? Error)> PutAsync(RequestState scope, KeyWrite[] writes, HashSet<Key>? taken)
    {
        writes = taken is null ? writes : WithoutRepeatedKeys(writes, taken);
        var runs = new List<ReadOnlyMemory<KeyWrite>>();
        for (var first = 0; first < writes.Length; first += runs[^1].Length)
        {
            runs.Add(writes.AsMemory(first, RunRules.CountFitting(writes.AsSpan(first), Key.Max)));
        }

        var results = await Step(scope).InParallelAsync(
            runs, (part, run) => SortedRuns.PutAsync(_core, part, run, RunRules.Plain, taken, outlastsOutages: true));
        var failure = Array.Find(results, static result => result.Failure is not null).Failure;
        return (
            results.Select(static result => result.Version).Append(HlcTimestamp.Zero).Max(),
            failure is { } end ? Unfinished(end.Error, "the rows could not be stored") : null);
    }

    /// <summary>Reads stored keys at a timestamp, as such a step.</summary>
    public Task<(Dictionary<Key, FoundValue>? Found, GeoError? Error)> ReadAsync(RequestState scope, Key[] keys, HlcTimestamp at) =>
        RepeatAsync<Dictionary<Key, FoundValue>?>(scope, async step =>
        {
            Key[] sorted = [.. keys.Distinct().Order()];
            if (sorted.Length == 0)
            {
                return ([], null);
            }

            var (found, failed) = await Rows.Reads.ReadPinnedAsync(step, sorted, Tests.Pin(at));
            return (found, found is null ? failed.Error ?? CatalogReader.Unexpected(failed.Outcome) : null);
        });

    /// <summary>Lets the transaction of a draft read at a timestamp or a later one. Returns null if its earlier reads allow that.</summary>
    public Task<GeoError?> MoveTimestampAsync(RequestState scope, CatalogDraft draft, HlcTimestamp to) =>
        to > (draft.Transaction.ReadAt ?? HlcTimestamp.Zero)
            ? Reads.MoveTimestampAsync(scope, draft.Transaction, to)
            : Task.FromResult<GeoError?>(null);

    // Each repeated key would be a run of its own, and all of these would wait for one latch.
    private static KeyWrite[] WithoutRepeatedKeys(KeyWrite[] sorted, HashSet<Key> taken)
    {
        var repeated = Enumerable.Range(0, sorted.Length).Where(i => i > 0 && sorted[i].Key == sorted[i - 1].Key).ToHashSet();
        taken.UnionWith(repeated.Select(i => sorted[i].Key));
        return repeated.Count == 0 ? sorted : [.. sorted.Where((_, i) => !repeated.Contains(i))];
    }
}
