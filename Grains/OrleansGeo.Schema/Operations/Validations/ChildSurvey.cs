using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>The end of one step of a <see cref="ChildSurvey"/>.</summary>
internal enum SurveyProgress
{
    Continues,

    /// <summary>A range has not answered. The next step tries again.</summary>
    Failed,

    Ended,
}

/// <summary>
/// Gives the grant of <see cref="LocalChildren"/> to each region that lacks it and deserves it. It writes a request there, reads all
/// children, and replaces the request if that is unchanged. A write after the request deletes it if necessary, and the scan sees what all
/// earlier ones have left. So each page can have its own timestamp.
/// <para>
/// A request fails the transactions that are about to commit a reference between regions. So a first scan shows whether there are any.
/// </para>
/// </summary>
internal sealed class ChildSurvey(GatewayServices core, TransactionReads reads, SchemaFences fences, RowTests tests)
{
    /// <summary>Test builds only: a region gets the grant although other regions have children of its rows.</summary>
    public const string BugIgnoresRows = "local-children.grants-unseen";

    /// <summary>Test builds only: a region gets the grant although a write has deleted its request.</summary>
    public const string BugIgnoresRevocation = "local-children.grants-revoked";

    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(10);

    // The regions that may still get the grant, each with its record as it was read or written.
    private SortedDictionary<string, FoundValue>? _open;
    private bool _hasRequested;
    private Key? _next;

    public bool HasReadRows { get; private set; }

    /// <summary>Works for about a second, with the present records of the tables of one key.</summary>
    public async Task<SurveyProgress> StepAsync(ForeignKey key)
    {
        var (scope, throttle) = (core.Host.NewRequest(s_stepTimeout), new JobThrottle(core));
        key.AddTo(scope);
        _open ??= await FindOpenAsync(scope, key);
        while (_open is { Count: > 0 } && !throttle.IsOver)
        {
            if (!await AdvanceAsync(scope, key, throttle))
            {
                return SurveyProgress.Failed;
            }
        }

        return _open is null ? SurveyProgress.Failed : _open.Count == 0 ? SurveyProgress.Ended : SurveyProgress.Continues;
    }

    private async Task<SortedDictionary<string, FoundValue>?> FindOpenAsync(RequestState scope, ForeignKey key)
    {
        var places = key.Child.Partitions.Select(static one => one.Region).Where(static region => region.Length > 0).Distinct()
            .ToDictionary(static region => region, region => LocalChildren.RecordOf(key, region)!.Value);
        var read = await reads.ReadRangesAsync(scope, [.. places.Values.Order()], core.Host.Clock, static _ => HlcTimestamp.Max);
        return read.Error is not null ? null : new(
            places.Where(one => !LocalChildren.IsGrant(key, read.Found[one.Value].Value))
                .ToDictionary(static one => one.Key, one => read.Found[one.Value]),
            StringComparer.Ordinal);
    }

    private async Task<bool> AdvanceAsync(RequestState scope, ForeignKey key, JobThrottle throttle)
    {
        if (IndexSpans.Rows(key.Child, _next).ToArray() is [var span, ..])
        {
            return await ReadPageAsync(scope, key, span, throttle);
        }

        if (_hasRequested)
        {
            await WriteAsync(scope, LocalChildren.GrantOf(key));
            _open!.Clear();
            return true;
        }

        if ((await fences.RaiseWhenUnusedAsync(scope, key.Child) ?? await fences.RaiseWhenUnusedAsync(scope, key.Parent.Table)) is not null)
        {
            return false;
        }

        await WriteAsync(scope, LocalChildren.Request);
        (_hasRequested, _next) = (true, null);
        return true;
    }

    private async Task<bool> ReadPageAsync(RequestState scope, ForeignKey key, KeySpan span, JobThrottle throttle)
    {
        var pin = tests.Pin(core.Host.Clock);
        if ((await tests.ReadPageAsync(scope, span, pin)).Outcome is not RangeOutcome.Scanned page
            || await tests.FindMisplacedAsync(scope, key, page.Rows, pin, WriteBuffer.Empty) is not (var apart, null))
        {
            return false;
        }

        foreach (var child in PlantedBug.Is(BugIgnoresRows) ? [] : apart)
        {
            _open!.Remove(child.Region);
        }

        _next = page.Resume?.Start ?? span.End;
        if (!page.Rows.IsEmpty)
        {
            HasReadRows = true;
            await throttle.RestAsync();
        }

        return true;
    }

    // A region whose record has changed, or that does not answer, is left to the next survey.
    private async Task WriteAsync(RequestState scope, byte[] value)
    {
        var records = _open!.ToArray();
        var ends = await scope.InParallelAsync(records, (part, record) =>
        {
            var (place, version, _) = record.Value;
            var unchanged = PlantedBug.Is(BugIgnoresRevocation) ? Precondition.None
                : version == HlcTimestamp.Zero ? Precondition.Absent
                : Precondition.VersionIs(version);
            var name = RowWrites.Unnamed(core);
            var put = new KeyWrite(WriteKind.Put, place, value, unchanged);
            return core.AskAsync(part, place, new RangeOperation.Write([put], name.Id, name.BodyHash, name.RetainMs, false));
        });
        foreach (var ((region, record), end) in records.Zip(ends))
        {
            if (end.Outcome is RangeOutcome.Written written && core.Host.TryObserve(written.Version))
            {
                _open![region] = record with { Version = written.Version };
            }
            else
            {
                _open!.Remove(region);
            }
        }
    }
}
