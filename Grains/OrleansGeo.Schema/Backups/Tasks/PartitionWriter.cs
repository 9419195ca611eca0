namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Writes rows and index entries into a partition that is being restored, as sorted runs and without transactions. Every write names
/// the schema version of its task. So the ranges refuse the writes of a task that runs late, after the restore has moved on.
/// </summary>
internal sealed class PartitionWriter
{
    // This much is on its way to the replicas, which may be in other regions. A large row is a run of its own.
    private const int SentBytes = 1 << 20;
    private const int ParallelRunsMin = 4;

    private readonly GatewayServices _core;
    private readonly RequestState _scope;
    private readonly RowLayout _layout;
    private readonly long _partition;
    private readonly Key _prefix;
    private readonly HlcTimestamp _at;

    public PartitionWriter(GatewayServices core, RequestState scope, RestoreTarget target)
    {
        (_core, _scope, _partition, _prefix, _at) = (core, scope, target.Partition, TableKeys.Prefix(target.Partition), target.At);
        _layout = RowLayout.Of(SystemRecords.DecodeTable(target.Table, HlcTimestamp.Zero).Info);
        (scope.Schema.Tables ??= new()).Add(_layout.Table);
        scope.Schema.IsReliedOn = true;
    }

    /// <summary>
    /// Returns the write for a row of the original table. Its value stays as it is, because columns keep their ids. An expired row counts
    /// as deleted, because its new version could bring it back. Pure.
    /// </summary>
    public KeyWrite RowOf(FoundValue row) =>
        new(WriteKind.Put, KeyOf(row.Key), (_layout.Expiry?.Visible(row, _at) ?? row).Value, Precondition.None);

    /// <summary>Returns the writes for the index entries of restored rows, in the order of their keys. Pure.</summary>
    public KeyWrite[] EntriesOf(IEnumerable<FoundValue> rows) => SortedRuns.PutsOf(
        rows.SelectMany(row => _layout.Indexes.Select(index => index.EntryOf(row))).OfType<IndexEntry>());

    /// <summary>Executes writes in runs, several at a time. Returns the number of those at the start that were executed.</summary>
    /// <param name="writes">The writes, in the order of their keys.</param>
    /// <param name="mustStop">Asked after each run; null to execute all writes.</param>
    /// <exception cref="BackupTaskException">Some of the writes may be missing.</exception>
    public async Task<int> WriteAsync(KeyWrite[] writes, Func<bool>? mustStop = null)
    {
        var (next, runBytes) = (0, writes.Select(static write => write.Value.Length).Append(RunRules.BytesMax).Max());
        await Task.WhenAll(Enumerable.Range(0, Math.Max(ParallelRunsMin, SentBytes / runBytes)).Select(async _ =>
        {
            for (var goesOn = true; goesOn && next < writes.Length; goesOn = mustStop?.Invoke() != true)
            {
                var run = writes.AsMemory(next, RunRules.CountFitting(writes.AsSpan(next), Key.Max));
                next += run.Length;
                if ((await SortedRuns.PutAsync(_core, _scope, run, RunRules.Plain)).Failure is { } failure)
                {
                    throw BackupTaskException.Of(failure);
                }
            }
        }));
        return next;
    }

    private Key KeyOf(Key original)
    {
        if (_layout.Regions is not { IsInKey: true } regions)
        {
            return new([.. _prefix.Span, .. original.Span[TableKeys.Prefix(TableKeys.TableOf(original.Span)).Length..]]);
        }

        var region = Datum.FromString(_layout.Table.HomeOf(_partition)!);
        var key = RowMapper.KeyOf(original).SetItem(Array.IndexOf(_layout.KeyPositions, regions.Position), region);
        return TableKeys.Row(_partition, TableKeys.PrimaryIndex, key.AsSpan());
    }
}
