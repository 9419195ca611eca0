using System.Text;

namespace OrleansGeo.Protocol;

/// <summary>A change to one key of the system range.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">Its new value; null when it was removed.</param>
/// <param name="Version">The commit timestamp of the change.</param>
internal readonly record struct SystemChange(Key Key, byte[]? Value, HlcTimestamp Version)
{
    /// <summary>Returns records with the decoded value under a name, or without that name if the key was removed.</summary>
    public ImmutableSortedDictionary<TName, T> ApplyTo<TName, T>(
        ImmutableSortedDictionary<TName, T> records, TName name, Func<ReadOnlySpan<byte>, T> decode)
        where TName : notnull => Value is null ? records.Remove(name) : records.SetItem(name, decode(Value));
}

/// <summary>
/// Builds views from applied changes of the system range. A view shares everything unchanged with the previous one, so the cost of a change
/// is logarithmic, unless it removes a partition. Unknown keys are ignored: a later version may add kinds of records.
/// </summary>
internal sealed class SystemViewBuilder
{
    // Directory entries are stored by range id, but shown by start key. A removal contains only the id.
    private readonly Dictionary<RangeId, Key> _startOf = [];
    private readonly List<RangeId> _changedRanges = [];

    // The partitions of the records that were replaced or removed since the last view.
    private readonly HashSet<long> _releasedPartitions = [];

    // Recovered ranges, few or none. Any range of an older era that has one of their keys is obsolete.
    private readonly SortedDictionary<RangeId, RangeDescriptor> _recovered = [];

    /// <summary>The newest view.</summary>
    public SystemView View { get; private set; } = SystemView.Empty;

    /// <summary>The ranges whose directory entries were set by the last changes.</summary>
    public IReadOnlyList<RangeId> ChangedRanges => _changedRanges;

    /// <summary>The partitions that the last changes have removed.</summary>
    public ImmutableHashSet<long> RemovedPartitions { get; private set; } = [];

    /// <summary>The record of the cluster; null before it was applied.</summary>
    public ClusterRecord? Cluster { get; private set; }

    /// <summary>The directory entry of a range; null if there is none.</summary>
    public RangeDescriptor? Find(RangeId range) => Find(View, range);

    /// <summary>Removes everything. A complete state follows, as after a snapshot.</summary>
    public void Reset()
    {
        _startOf.Clear();
        _recovered.Clear();
        _releasedPartitions.UnionWith(View.TablesByPartition.Keys);
        View = SystemView.Empty;
        Cluster = null;
    }

    /// <summary>Applies changes in the order given, and publishes the view at an index.</summary>
    public SystemView Apply(IEnumerable<SystemChange> changes, LogIndex applied)
    {
        var view = View;
        _changedRanges.Clear();
        foreach (var change in changes)
        {
            view = Apply(view, change);
        }

        RemovedPartitions = _releasedPartitions.Count == 0 ? [] : [.. _releasedPartitions.Where(one => view.TableOf(one) is null)];
        _releasedPartitions.Clear();
        return View = WithoutOrphans(view) with { Applied = applied };
    }

    // A leaseholder that does not know yet that its partition was removed may still publish a range. No replica of it remains, so the
    // entry would always count as a lost range. A partition is created together with its first ranges, and its id is not used again.
    private SystemView WithoutOrphans(SystemView view)
    {
        var partitions = view.TablesByPartition;
        var candidates = RemovedPartitions.IsEmpty ? _changedRanges.Select(range => Find(view, range)) : view.RangesByStart.Values;
        foreach (var orphan in candidates.Where(range => range is { PartitionId: not 0 } && !partitions.ContainsKey(range.PartitionId)))
        {
            view = RemoveRange(view, orphan!.Id);
        }

        return view;
    }

    private RangeDescriptor? Find(SystemView view, RangeId range) =>
        _startOf.TryGetValue(range, out var start) && view.RangesByStart.TryGetValue(start, out var found) && found.Id == range
            ? found : null;

    private SystemView Apply(SystemView view, SystemChange change)
    {
        var key = change.Key.Span;
        if (key.Length < 2 || key[0] != SystemKeys.Span.Start.Span[0])
        {
            return view;
        }

        var rest = key[2..];
        switch ((char)key[1])
        {
            case 'c' when change.Value is not null:
                Cluster = SystemRecords.DecodeCluster(change.Value);
                return view with { ClusterId = Cluster.ClusterId };
            case 'e' when rest.IsEmpty:
                return view with { Version = SystemRecords.DecodeVersion(change.Value) };
            case 'u' when rest.IsEmpty && change.Value is not null:
                return view with { InstanceId = SystemRecords.DecodeInstanceId(change.Value) };
            case 'n' when rest.Length == 8:
                var node = new NodeId((int)SystemKeys.NumberOf(change.Key));
                return view with { Nodes = change.ApplyTo(view.Nodes, node, SystemRecords.DecodeNode) };
            case 'w' when rest.Length == 8:
                var changed = new NodeId((int)SystemKeys.NumberOf(change.Key));
                return view with { NodeLifecycles = change.ApplyTo(view.NodeLifecycles, changed, SystemRecords.DecodeNodeLifecycle) };
            case 'd':
                var databases = change.ApplyTo(
                    view.Databases, Encoding.UTF8.GetString(rest), value => SystemRecords.DecodeDatabase(value, change.Version));
                return view with { Databases = databases };
            case 't':
                return ApplyTable(view, Encoding.UTF8.GetString(rest), change);
            case 'a' when Encoding.UTF8.GetString(rest).Split('\0') is [var database, var table]:
                var formerNames = change.ApplyTo(view.FormerTableNames, (database, table), SystemRecords.DecodeNextId);
                return view with { FormerTableNames = formerNames };
            case 'b':
                var schedules = change.ApplyTo(
                    view.BackupSchedules, Encoding.UTF8.GetString(rest), _ => new FoundValue(change.Key, change.Version, change.Value));
                return view with { BackupSchedules = schedules };
            case 'o':
                var operations = change.ApplyTo(
                    view.Operations, Encoding.UTF8.GetString(rest), value => OperationRecord.Decode(value, change.Version));
                return view with { Operations = operations };
            case 'r' when rest.Length == 8:
                return ApplyRange(view, new(SystemKeys.NumberOf(change.Key)), change.Value);
            case 'v' when rest.IsEmpty && change.Value is not null:
                return view with { Recovery = SystemRecoveryRecord.Decode(change.Value) };
            case 'x':
                var lost = new RangeId(SystemKeys.NumberOf(change.Key));
                var recoveries = change.ApplyTo(view.QuorumRecoveries, lost, value => QuorumRecoveryRecord.Decode(lost, value));
                return view with { QuorumRecoveries = recoveries };
            case 'y':
                var replica = (new RangeId(SystemKeys.NumberOf(change.Key)), new NodeId((int)SystemKeys.SecondNumberOf(change.Key)));
                return view with { LeftBehind = change.ApplyTo(view.LeftBehind, replica, UnrecoveredWrites.Decode) };
            case 'g' when rest.Length == 8:
                return view with { Removed = change.ApplyTo(view.Removed, SystemKeys.NumberOf(change.Key), RemovedTable.Decode) };
            case 'q' when rest.Length == 8:
                var dropped = change.ApplyTo(
                    view.DroppedDatabases, SystemKeys.NumberOf(change.Key), value => SystemRecords.DecodeDatabase(value, change.Version));
                return view with { DroppedDatabases = dropped };
            case 'z' when rest.Length == 8:
                return ApplyDropped(view, SystemKeys.NumberOf(change.Key), change);
            default:
                return ApplyDraft(view, (char)key[1], Encoding.UTF8.GetString(rest), change);
        }
    }

    private static SystemView ApplyDraft(SystemView view, char kind, string id, SystemChange change) => kind switch
    {
        'h' => view with { Drafts = change.ApplyTo(view.Drafts, id, value => DraftRecord.Decode(value, change.Version)) },
        'j' => view with { DraftCommits = change.ApplyTo(view.DraftCommits, id, value => DraftCommit.Decode(value, change.Version)) },
        _ => view,
    };

    private SystemView ApplyTable(SystemView view, string name, SystemChange change)
    {
        var separator = name.IndexOf('\0');
        if (separator < 0)
        {
            return view;
        }

        var key = (name[..separator], name[(separator + 1)..]);
        var before = view.Tables.GetValueOrDefault(key);
        var byPartition = Without(view.TablesByPartition, before);
        var table = change.Value is null ? null : SystemRecords.DecodeTable(change.Value, change.Version).After(before);
        view = view with
        {
            Dependencies = view.Dependencies.Replace(before?.Info, table?.Info),
        };
        if (table is null)
        {
            return view with { Tables = view.Tables.Remove(key), TablesByPartition = byPartition };
        }

        return view with { Tables = view.Tables.SetItem(key, table), TablesByPartition = With(byPartition, table) };
    }

    private SystemView ApplyDropped(SystemView view, long id, SystemChange change)
    {
        var byPartition = Without(view.TablesByPartition, view.Dropped.GetValueOrDefault(id));
        if (change.Value is null)
        {
            return view with { Dropped = view.Dropped.Remove(id), TablesByPartition = byPartition };
        }

        var table = SystemRecords.DecodeTable(change.Value, change.Version);
        return view with { Dropped = view.Dropped.SetItem(id, table), TablesByPartition = With(byPartition, table) };
    }

    private static ImmutableSortedDictionary<long, TableRecord> With(
        ImmutableSortedDictionary<long, TableRecord> byPartition, TableRecord table) =>
        byPartition.SetItems(table.Info.Partitions.Select(partition => KeyValuePair.Create(partition.Id, table)));

    // When a table is dropped, brought back or renamed, its record under the new key may already have its partitions. These must stay.
    private ImmutableSortedDictionary<long, TableRecord> Without(
        ImmutableSortedDictionary<long, TableRecord> byPartition, TableRecord? table)
    {
        long[] released = table is null ? [] :
        [
            .. table.Info.Partitions.Select(static partition => partition.Id)
                .Where(partition => ReferenceEquals(byPartition.GetValueOrDefault(partition), table)),
        ];
        _releasedPartitions.UnionWith(released);
        return byPartition.RemoveRange(released);
    }

    // A range never changes its start, and the entry of an older generation, published late, never replaces a newer one.
    private SystemView ApplyRange(SystemView view, RangeId range, byte[]? value)
    {
        if (value is null)
        {
            return RemoveRange(view, range) with { MergedRanges = view.MergedRanges.Remove(range) };
        }

        var descriptor = RangeDescriptor.Decode(value);
        _changedRanges.Add(range);
        if (descriptor.Span.IsEmpty)
        {
            return RemoveRange(view, range) with { MergedRanges = view.MergedRanges.Add(range) };
        }

        if ((view.RangesByStart.TryGetValue(descriptor.Span.Start, out var known) && known.Generation > descriptor.Generation)
            || _recovered.Values.Any(other => other.Era > descriptor.Era && other.Span.Overlaps(descriptor.Span)))
        {
            return view;
        }

        _startOf[range] = descriptor.Span.Start;
        var ranges = view.RangesByStart;
        if (descriptor.Era > 0)
        {
            _recovered[range] = descriptor;
            ranges = known?.Era == descriptor.Era ? ranges : WithoutEarlier(ranges, descriptor);
        }

        return view with { RangesByStart = ranges.SetItem(descriptor.Span.Start, descriptor) };
    }

    private SystemView RemoveRange(SystemView view, RangeId range)
    {
        _recovered.Remove(range);
        return _startOf.Remove(range, out var start) && view.RangesByStart.TryGetValue(start, out var gone) && gone.Id == range
            ? view with { RangesByStart = view.RangesByStart.Remove(start) }
            : view;
    }

    // A range that starts older is the left half of a split of which the directory has only the right half. It keeps its own keys.
    private static ImmutableSortedDictionary<Key, RangeDescriptor> WithoutEarlier(
        ImmutableSortedDictionary<Key, RangeDescriptor> ranges, RangeDescriptor recovered)
    {
        var start = recovered.Span.Start;
        foreach (var other in ranges.Values.Where(other => other.Era < recovered.Era && other.Span.Overlaps(recovered.Span)).ToArray())
        {
            ranges = other.Span.Start < start
                ? ranges.SetItem(other.Span.Start, other with { Span = new(other.Span.Start, start) })
                : ranges.Remove(other.Span.Start);
        }

        return ranges;
    }
}
