namespace OrleansGeo.Localities;

/// <summary>Sends a run of the rows at the start of a part. Returns the number of rows that need no further run: at least one.</summary>
/// <param name="scope">The state of the request.</param>
/// <param name="from">The position of the first row of the part.</param>
/// <param name="to">The position after its last row.</param>
internal delegate Task<int> SendFirstRun(RequestState scope, int from, int to);

/// <summary>
/// Divides sorted rows into runs.
/// <para>
/// <b>Exactly once.</b> A range records beside the first key of a run how many rows it has taken. Only that number decides where the next
/// runs begin. So a repeated request sends runs with the same first keys and finds their records, however the ranges were split or merged
/// in between.
/// </para>
/// </summary>
internal static class SortedRuns
{
    /// <summary>Test builds only: the next run begins after the rows that were sent, whatever the range has recorded.</summary>
    public const string BugIgnoresRecordedRows = "runs.ignores-recorded-rows";

    private const int PartsMax = 8;

    /// <summary>Sends the first run and then the others. After a short run, the rest goes in several parts at once.</summary>
    public static async Task SendAsync(RequestState scope, int from, int to, SendFirstRun sendFirst)
    {
        if (from >= to)
        {
            return;
        }

        var taken = await sendFirst(scope, from, to);
        var (start, rest) = (from + taken, to - from - taken);
        if (rest <= 0)
        {
            return;
        }

        var parts = Math.Clamp(rest / (2 * taken), 1, PartsMax);
        await scope.InParallelAsync([.. Enumerable.Range(0, parts)], async (RequestState fork, int part) =>
        {
            await SendAsync(fork, start + (rest * part / parts), start + (rest * (part + 1) / parts), sendFirst);
            return part;
        });
    }

    /// <summary>Returns the rows at the start that fit into one run for their range, as far as this node knows the range.</summary>
    public static ImmutableArray<KeyWrite> FirstRun(GatewayServices core, ReadOnlySpan<KeyWrite> rows) =>
        [.. rows[..RunRules.CountFitting(rows, core.Router.Find(core.View, rows[0].Key)?.Span.End ?? Key.Max)]];

    /// <summary>Returns the writes of index entries, in the order of their keys. Sole entries may be inserts. Pure.</summary>
    public static KeyWrite[] PutsOf(IEnumerable<IndexEntry> entries, bool insertsSole = false)
    {
        KeyWrite[] puts =
        [
            .. entries.Select(entry =>
                new KeyWrite(insertsSole && entry.IsSole ? WriteKind.Insert : WriteKind.Put, entry.Key, entry.Value, Precondition.None)),
        ];
        Array.Sort(puts, static (a, b) => a.Key.CompareTo(b.Key));
        return puts;
    }

    /// <summary>True for an error that ends when the ranges have leaders again, and can be reached.</summary>
    public static bool IsOutage(GeoError error) => error.Kind is GeoErrorKind.Overloaded or GeoErrorKind.Conflict
        or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or GeoErrorKind.DeadlineExceeded or GeoErrorKind.OutcomeUnknown;

    /// <summary>Executes puts that may be repeated. Returns the highest version, or the end of a call that has failed.</summary>
    /// <param name="core">The gateway.</param>
    /// <param name="scope">The state of the request.</param>
    /// <param name="rows">The puts, in the order of their keys.</param>
    /// <param name="rules">The rules.</param>
    /// <param name="kept">Receives the keys that the rules have kept from being written.</param>
    /// <param name="outlastsOutages">Each run is repeated until the request is over, and is still executed only once.</param>
    public static async Task<(HlcTimestamp Version, CallEnd? Failure)> PutAsync(
        GatewayServices core, RequestState scope, ReadOnlyMemory<KeyWrite> rows, RunRules rules, HashSet<Key>? kept = null,
        bool outlastsOutages = false)
    {
        var (newest, failure) = (HlcTimestamp.Zero, (CallEnd?)null);
        await SendAsync(scope, 0, rows.Length, async (fork, from, to) =>
        {
            var name = RowWrites.Unnamed(core);
            for (var round = 0; failure is null; round++)
            {
                var writes = FirstRun(core, rows.Span[from..to]);
                var end = await core.AskAsync(
                    fork, writes[0].Key,
                    new RangeOperation.Write(writes, name.Id, name.BodyHash, name.RetainMs, round > 0) { Run = rules });
                var (version, taken) = end.Outcome switch
                {
                    RangeOutcome.RunDecided decided => (decided.Result.Version, decided.Result.Rows),
                    RangeOutcome.Written written => (written.Version, writes.Length),
                    _ => default,
                };
                if (taken > 0)
                {
                    newest = HlcTimestamp.Later(newest, version);
                    var unwritten = (end.Outcome as RangeOutcome.RunDecided)?.Result.Kept ?? [];
                    kept?.UnionWith(unwritten.Select(row => rows.Span[from + row.Position].Key));
                    return taken;
                }

                var mayPass = end is { Outcome: RangeOutcome.Moved } or { Error.Kind: GeoErrorKind.Overloaded }
                    || (outlastsOutages && end.Error is { } error && IsOutage(error));
                if (fork.IsOver || !mayPass)
                {
                    failure ??= end;
                    break;
                }

                await core.BackOffAsync(fork, round);
            }

            return to - from;
        });
        return (newest, failure);
    }
}
