namespace OrleansGeo.Sql.Reading;

/// <summary>A table whose statistics a plan has asked for, and the number of the sample that it got; zero for none.</summary>
internal readonly record struct SampleUse(TableDescriptor Table, long Number);

/// <summary>
/// The samples of the tables for which this node has lately chosen plans. Nothing is stored. A table is checked for changes only while
/// statements need its statistics. Runs on the gateway's thread.
/// </summary>
internal sealed class KeptSamples(GatewayServices core)
{
    /// <summary>Test builds only: a sample is kept however much its table changes.</summary>
    public const string BugIgnoresChanges = "statistics.ignores-changes";

    private const long BytesMax = 64 << 20;
    private const double SmallRowsMax = 10_000;

    // A check begins after half this time, so statements that come often never wait for one.
    private static readonly TimeSpan s_trustedTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(10);

    // The number of changes says nothing about a replica that has restarted or got a snapshot.
    private static readonly TimeSpan s_ageMax = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_ageMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromMinutes(1);

    private readonly TableSampler _sampler = new(core);
    private readonly SortedDictionary<long, Watch> _watches = [];
    private long _bytes;

    /// <summary>The samples by the id of their table. Any thread may read a value of this property.</summary>
    public ImmutableDictionary<long, TableSample> Current { get; private set; } = [];

    /// <summary>Called about once a minute while there are samples, after old ones were dropped.</summary>
    public Action? Swept { get; set; }

    /// <summary>Returns the sample of a table among some, or null.</summary>
    public static TableSample? Find(ImmutableDictionary<long, TableSample> samples, TableDescriptor table) =>
        samples.GetValueOrDefault(table.Id) is { } sample && sample.Fits(table) ? sample : null;

    /// <summary>True if a plan would get the same samples now.</summary>
    public bool AreCurrent(ImmutableArray<SampleUse> used)
    {
        foreach (var (table, number) in used)
        {
            if ((Find(Current, table)?.Number ?? 0) != number)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Brings the samples of some tables up to date. It waits only for replicas in this region, and not for long, because a statement is
    /// right with any statistics.
    /// </summary>
    public Task RefreshAsync(RequestState scope, ImmutableArray<SampleUse> used)
    {
        List<Task>? awaited = null;
        foreach (var (table, _) in used)
        {
            var watch = _watches.GetValueOrDefault(table.Id) ?? BeginWatch(table);
            var age = watch.CheckedAt is { } at && ReferenceEquals(watch.Table, table)
                ? core.Host.Time.GetElapsedTime(at)
                : TimeSpan.MaxValue;
            watch.UsedAt = core.Host.Time.GetTimestamp();
            if (age > s_trustedTime / 2 * (1 << Math.Min(watch.Failures, 6)) && !watch.IsRunning)
            {
                BeginRefresh(watch, table);
            }

            if (age > s_trustedTime && watch.Awaited?.Task is { } running && core.Host.Time.GetElapsedTime(watch.BeganAt) < s_waitMax)
            {
                (awaited ??= []).Add(running);
            }
        }

        return awaited is null ? Task.CompletedTask : AwaitAsync(scope, Task.WhenAll(awaited));
    }

    /// <summary>Makes this node take a new sample before its next plan, and all others within a second.</summary>
    public void Outdate(TableDescriptor table)
    {
        _sampler.Outdate(table);
        _watches.GetValueOrDefault(table.Id)?.CheckedAt = null;
    }

    // So the replicas of a large table read at most five rows for each one that is written.
    private static bool IsMuch(double changes, double rows) => changes > 50 + (rows / 5);

    private async Task AwaitAsync(RequestState scope, Task refreshed)
    {
        var timeout = TimeSpan.FromTicks(Math.Clamp(scope.Remaining.Ticks / 4, 0, s_waitMax.Ticks));
        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(scope.Cancellation, scope.Whole.Cancelled);
        try
        {
            await refreshed.WaitAsync(timeout, core.Host.Time, cancelled.Token);
        }
        catch (Exception failure) when (failure is TimeoutException or OperationCanceledException)
        {
            // The statement is planned with what there is.
        }
    }

    private Watch BeginWatch(TableDescriptor table)
    {
        if (_watches.Count == 0)
        {
            core.Host.StartShared(this, static self => self.SweepAsync());
        }

        return _watches[table.Id] = new() { Table = table };
    }

    // The rows of a table that a transaction has created or changed are not visible yet.
    private void BeginRefresh(Watch watch, TableDescriptor table)
    {
        if (!IsPublished(table) || _sampler.ChooseParts(table, watch.Failures) is not { } parts)
        {
            (watch.Table, watch.CheckedAt) = (table, watch.UsedAt);
            return;
        }

        (watch.IsRunning, watch.BeganAt) = (true, watch.UsedAt);
        watch.Awaited = watch.Failures == 0 && parts.All(static part => part.IsNear) ? new() : null;
        core.Host.StartShared(watch, watch => RefreshAsync(watch, table, parts));
    }

    private bool IsPublished(TableDescriptor table) =>
        ReferenceEquals(core.View.FindTable(new(table.Database, table.Spec.Name))?.Info, table);

    private async Task RefreshAsync(Watch watch, TableDescriptor table, ImmutableArray<SampledPart> parts)
    {
        var succeeded = false;
        try
        {
            succeeded = await TryRefreshAsync(watch, table, parts);
        }
        finally
        {
            (watch.Table, watch.CheckedAt, watch.IsRunning) = (table, core.Host.Time.GetTimestamp(), false);
            watch.Failures = succeeded ? 0 : watch.Failures + 1;
            watch.EndWaiting();
        }
    }

    private async Task<bool> TryRefreshAsync(Watch watch, TableDescriptor table, ImmutableArray<SampledPart> parts)
    {
        var (known, age) = (Find(Current, table), core.Host.Time.GetElapsedTime(watch.SampledAt));
        double? counted = double.PositiveInfinity;
        if (known is not null)
        {
            counted = await _sampler.CountChangesAsync(known, parts);
        }

        if (counted is not { } changes)
        {
            return false;
        }

        var rows = known?.Statistics.Rows ?? 0;
        if (known is not null && ((!IsMuch(changes, rows) && known.Parts.SequenceEqual(parts) && age < s_ageMax)
            || PlantedBug.Is(BugIgnoresChanges)))
        {
            return true;
        }

        // The old sample serves until the new one has come, unless it may have nothing in common with the table.
        if (changes <= rows)
        {
            watch.EndWaiting();
        }

        if (await _sampler.TakeAsync(table, parts) is not { } sample)
        {
            return false;
        }

        // A small table may be rewritten many times a second, and each new sample drops its plans.
        if (changes > SmallRowsMax || rows > SmallRowsMax || age > s_ageMin || IsMuch(Math.Abs(sample.Statistics.Rows - rows), rows))
        {
            watch.SampledAt = core.Host.Time.GetTimestamp();
            Keep(sample);
        }

        return true;
    }

    private void Keep(TableSample sample)
    {
        Replace(sample);
        while (_bytes > BytesMax
            && Current.Values.MaxBy(static one => (one.Bytes, one.Number)) is { Statistics.Sample.IsEmpty: false } largest)
        {
            Replace(_sampler.Thin(largest));
        }
    }

    private void Replace(TableSample sample)
    {
        Drop(sample.Table.Id);
        (Current, _bytes) = (Current.Add(sample.Table.Id, sample), _bytes + sample.Bytes);
    }

    private void Drop(long table) => (_bytes, Current) = (_bytes - (Current.GetValueOrDefault(table)?.Bytes ?? 0), Current.Remove(table));

    // The rows of a table that was dropped or moved must not stay in memory.
    private async Task SweepAsync()
    {
        do
        {
            await Task.Delay(s_sweepPeriod, core.Host.Time);
            foreach (var (id, watch) in _watches.Where(static one => !one.Value.IsRunning).ToList())
            {
                var sample = Current.GetValueOrDefault(id);
                if (sample is null || core.Host.Time.GetElapsedTime(watch.UsedAt) > s_ageMax || !IsPublished(watch.Table)
                    || _sampler.ChooseParts(watch.Table)?.Count(static one => one.IsNear) < sample.Parts.Count(static one => one.IsNear))
                {
                    _watches.Remove(id);
                    Drop(id);
                }
            }

            Swept?.Invoke();
        }
        while (_watches.Count > 0);
    }

    private sealed class Watch
    {
        /// <summary>The definition of the last check.</summary>
        public required TableDescriptor Table { get; set; }

        public long? CheckedAt { get; set; }

        public long SampledAt { get; set; }

        public long UsedAt { get; set; }

        public bool IsRunning { get; set; }

        /// <summary>The number of the last checks that have failed.</summary>
        public int Failures { get; set; }

        public long BeganAt { get; set; }

        /// <summary>Completes when statements need not wait for the running check any longer; null if they do not wait.</summary>
        public TaskCompletionSource? Awaited { get; set; }

        public void EndWaiting()
        {
            (var awaited, Awaited) = (Awaited, null);
            awaited?.SetResult();
        }
    }
}
