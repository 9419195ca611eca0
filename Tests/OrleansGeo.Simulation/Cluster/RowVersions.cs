using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Checkers;
using OrleansGeo.Transactions;

namespace OrleansGeo.Simulation;

/// <summary>
/// All versions of rows with a text as key and a text as first value, at the end of a run. They are read from the replicas that have
/// applied the most entries. Versions that were collected are restored from the earlier writes to the disks.
/// </summary>
internal sealed class RowVersions
{
    // The write that moves a row may take effect until its timeout.
    private const long LateMoveMicros = 11_000_000;

    private readonly SimCluster _cluster;
    private readonly Dictionary<long, long> _movesUntil = [];
    private readonly HashSet<(long Table, HlcTimestamp At)> _duringMoves = [];
    private readonly SortedDictionary<Key, SortedDictionary<HlcTimestamp, byte[]?>> _written = [];

    /// <summary>Observes the disks of a cluster.</summary>
    public RowVersions(SimCluster cluster)
    {
        _cluster = cluster;
        cluster.Writing += Note;
    }

    /// <summary>The highest timestamp of a version that a node has stored.</summary>
    public HlcTimestamp Highest { get; private set; }

    /// <summary>The versions of every key of a table that ever had a row.</summary>
    public SortedDictionary<string, IReadOnlyList<KeyVersion>> Of(TableRef table) =>
        new(KeysOf(table).ToDictionary(static key => key, key => Of(table, key)), StringComparer.Ordinal);

    /// <summary>
    /// The versions of a row. When a row moves, it disappears from one partition and appears in another at the same timestamp. The run
    /// fails if a key has two rows at one timestamp.
    /// </summary>
    public IReadOnlyList<KeyVersion> Of(TableRef table, string key)
    {
        var all = new SortedDictionary<HlcTimestamp, KeyVersion>();
        var ends = new List<(HlcTimestamp From, HlcTimestamp To)>();
        foreach (var partition in PartitionsOf(table))
        {
            var versions = Stored(TableKeys.Row(partition, TableKeys.PrimaryIndex, Datum.FromString(key)));
            for (var i = 0; i < versions.Count; i++)
            {
                var version = versions[i];
                all[version.Version] = all.TryGetValue(version.Version, out var other) && version.Value is null ? other : version;
                if (version.Value is not null)
                {
                    ends.Add((version.Version, i + 1 < versions.Count ? versions[i + 1].Version : HlcTimestamp.Max));
                }
            }
        }

        ends.Sort();
        for (var i = 1; i < ends.Count; i++)
        {
            if (ends[i].From < ends[i - 1].To)
            {
                throw new SimFailureException($"{key} of {table.Table} has rows in two regions at {ends[i].From}");
            }
        }

        return [.. all.Values];
    }

    /// <summary>The versions that repeat the value before them, and were written while the table stopped being regional by row.</summary>
    public IEnumerable<RowMove> MovesOf(TableRef table)
    {
        var id = _cluster.View.FindTable(table)!.Info.Id;
        return !_movesUntil.ContainsKey(id) ? [] : Of(table).SelectMany(key => key.Value.Zip(key.Value.Skip(1))
            .Where(pair => pair.First.Value is { } value && pair.Second.Value == value && _duringMoves.Contains((id, pair.Second.Version)))
            .Select(pair => new RowMove(table.Table, key.Key, pair.First.Version, pair.Second.Version)));
    }

    /// <summary>Names the first row that lacks a version because an intent is not yet resolved; null if there is none.</summary>
    public string? FirstUnresolved(IEnumerable<(TableRef Table, string Key)> rows) =>
    (
        from row in rows
        from partition in PartitionsOf(row.Table)
        let stored = TableKeys.Row(partition, TableKeys.PrimaryIndex, Datum.FromString(row.Key))
        let latest = LatestReplicaOf(stored)
        where _cluster.Cluster.Nodes[latest.Node].Node!.Replicas[latest.Status.Descriptor.Id].Data.Intents.All
            .Any(intent => intent is { IsSharedLock: false, IsReceipt: false } && intent.Key == stored)
        select $"{row.Key} of {row.Table.Table} has an intent on {latest.Node}"
    ).FirstOrDefault();

    private void Note(EmbeddedNode node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key[0] != MvccKey.Prefix)
        {
            return;
        }

        var (row, at) = MvccKey.Decode(key);
        Highest = HlcTimestamp.Later(Highest, at);
        if (!_written.TryGetValue(row, out var versions))
        {
            _written[row] = versions = [];
        }

        if (!versions.ContainsKey(at))
        {
            versions[at] = MvccValue.IsStoredTombstone(value) ? null : MvccValue.StoredBytes(value).ToArray();
            NoteMoves(row, at);
        }
    }

    private void NoteMoves(Key row, HlcTimestamp at)
    {
        var (view, now) = (_cluster.View, _cluster.World.NowMicros);
        foreach (var leaving in view.Tables.Values.Where(static table => table.Info.Becomes is not null))
        {
            _movesUntil[leaving.Info.Id] = now + LateMoveMicros;
        }

        if (view.TableOf(TableKeys.TableOf(row.Span))?.Info.Id is { } id && now < _movesUntil.GetValueOrDefault(id))
        {
            _duringMoves.Add((id, at));
        }
    }

    private IEnumerable<long> PartitionsOf(TableRef table) =>
        _cluster.View.FindTable(table)!.Info.Partitions.Select(static partition => partition.Id);

    private IEnumerable<string> KeysOf(TableRef table) => PartitionsOf(table)
        .SelectMany(partition => _written.Keys.Where(TableKeys.Span(partition, TableKeys.PrimaryIndex).Contains))
        .Select(static row => TableKeys.TryDecodeRow(row.Span, out _, out _, out var key) && key is [var only] ? only.AsString() : null)
        .OfType<string>().Distinct();

    private (NodeId Node, LocalReplicaStatus Status) LatestReplicaOf(Key row) =>
        _cluster.World.Observe(() => SimWatch.ReplicasOf(_cluster, row).ToList())
            .Where(replica => !_cluster.Cluster.Nodes[replica.Node].Node!.Replicas[replica.Status.Descriptor.Id].Core.IsLogOnly)
            .MaxBy(static replica => (replica.Status.Descriptor.Generation, replica.Status.Applied));

    // Only a version at or below the threshold that has a successor there, or is a deletion, may have been collected. Any other version
    // that the replica lacks is lost, and stays missing here.
    private List<KeyVersion> Stored(Key row)
    {
        var (node, status) = LatestReplicaOf(row);
        var reader = _cluster.Cluster.Nodes[node].Storage!;
        var threshold = VersionThreshold.Load(reader, status.Descriptor.Span);
        var old = (_written.GetValueOrDefault(row) ?? []).Where(version => version.Key <= threshold).ToList();
        var versions = new SortedDictionary<HlcTimestamp, byte[]?>(old.SkipLast(old is [.., { Value: not null }] ? 1 : 0).ToDictionary());
        var bounds = MvccKey.VersionsOf(row);
        using var cursor = reader.OpenCursor(bounds.Start, bounds.End);
        for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
        {
            var version = MvccValue.Decode(MvccKey.TimestampOf(cursor.Key), cursor.Value);
            versions[version.Timestamp] = version.IsTombstone ? null : version.Bytes;
        }

        return [.. versions.Select(static one => new KeyVersion(one.Key, one.Value is null ? null : TextOf(one.Value)))];
    }

    private static string TextOf(byte[] row) => RowCodec.Decode(row)[0].Value.AsString();
}
