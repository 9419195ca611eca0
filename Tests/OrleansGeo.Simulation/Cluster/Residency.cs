using System.Text;
using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Simulation;

/// <summary>
/// Checks at every write to a disk that data stays in its super region, or in its home region under restricted placement.
/// <para>
/// The log entries, versions, index entries, intents and records of a partition may be stored only in a region that the catalog allows for
/// it, or allowed earlier: replicas follow a change of the catalog with a delay. This holds for a snapshot too.
/// </para>
/// <para>
/// That rule misses a row that the cluster copies to another partition or table, and a key that it stores beside another one. So clients
/// can mark their keys and values (see <see cref="Domiciles"/> and <see cref="Plant"/>). Nothing that a node outside the super region
/// writes, deletes or logs may contain its mark.
/// </para>
/// </summary>
internal sealed class Residency(SimCluster cluster)
{
    private const int ShownBytesMax = 200;

    private readonly List<SystemView> _catalogs = [];
    private readonly Dictionary<NodeId, SystemView> _lastCatalogs = [];
    private readonly HashSet<(long Partition, string Region)> _allowed = [];
    private readonly List<PlantedText> _planted = [];
    private PlantedText[] _marks = [];
    private bool _hasRules;

    /// <summary>The super regions whose rows have marks.</summary>
    public ImmutableArray<SuperRegion> Marked
    {
        get;
        set
        {
            field = value;
            _marks = [.. value.Select(static group => new PlantedText(group.Name, Domiciles.MarkOf(group), group.Regions))];
        }
    } = [];

    /// <summary>Whether system data may contain marks. An operation on an index records the key that it has reached, by design.</summary>
    public bool AllowsMarksInSystemData { get; set; }

    private bool HasTexts => _marks.Length + _planted.Count > 0;

    /// <summary>Forbids a text outside some regions, also in system data.</summary>
    public void Plant(string text, params ImmutableArray<string> regions) =>
        _planted.Add(new(string.Join(" and ", regions), text, regions));

    /// <summary>Returns the log of a node. While there is something to search for, it gets every request as a slow one.</summary>
    public IRequestLog LogOf(NodeRecord node) => new SearchedLog(this, node);

    /// <summary>Fails the run if a node must not log an entry.</summary>
    public void CheckLogged(NodeRecord node, object entry)
    {
        var line = HasTexts ? entry.ToString()! : string.Empty;
        foreach (var text in _marks.Concat(_planted).Where(text => !text.Regions.Contains(node.Region) && text.IsIn(line)))
        {
            cluster.World.Fail($"{node.Id} in {node.Region} logs data of {text.Owner}: {line}");
        }
    }

    /// <summary>Fails the run if a node must not delete a key, or the keys up to another one. Its write-ahead log stores them.</summary>
    internal void CheckDeleted(EmbeddedNode node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> end) => Search(node, key, end);

    /// <summary>Fails the run if a node must not store a pair.</summary>
    internal void Check(EmbeddedNode node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        NoteCatalog(node);
        if (_hasRules && PartitionOf(node, key) is > 0 and { } id && !IsAllowed(id, node.Record.Region))
        {
            var table = _catalogs.Select(catalog => catalog.TableOf(id)).Last(static table => table is not null)!.Info;
            Fail(node, $"{table.Database}.{table.Spec.Name} whose home is {table.HomeOf(id)}", key, value);
        }

        Search(node, key, value);
    }

    private static bool IsForbidden(PlantedText text, EmbeddedNode node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        !text.Regions.Contains(node.Record.Region) && (text.IsIn(key) || text.IsIn(value));

    private void Search(EmbeddedNode node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        foreach (var text in _planted)
        {
            if (IsForbidden(text, node, key, value))
            {
                Fail(node, text.Owner, key, value);
            }
        }

        foreach (var text in _marks)
        {
            if (IsForbidden(text, node, key, value) && !(AllowsMarksInSystemData && PartitionOf(node, key) == 0))
            {
                Fail(node, text.Owner, key, value);
            }
        }
    }

    // A node acts on a change of the catalog only after it has written the change, and writes again before another node follows.
    private void NoteCatalog(EmbeddedNode node)
    {
        if (node.Node?.System is not { } view || (_lastCatalogs.TryGetValue(node.Record.Id, out var last)
            && ReferenceEquals(last.Databases, view.Databases) && ReferenceEquals(last.TablesByPartition, view.TablesByPartition)))
        {
            return;
        }

        _lastCatalogs[node.Record.Id] = view;
        _catalogs.Add(view);
        _hasRules = _hasRules || view.Databases.Values.Any(
            static database => database.Spec is { Placement: PlacementPolicy.Restricted } or { SuperRegions.IsEmpty: false });
    }

    // Zero for system data; null for the records of the node itself.
    private static long? PartitionOf(EmbeddedNode node, ReadOnlySpan<byte> key) => key[0] switch
    {
        RequestRecordKey.Prefix or MvccKey.Prefix or IntentKey.Prefix or TransactionRecordKey.Prefix =>
            TableKeys.TableOf(EscapedKey.Read(key[1..], out _).Span),
        _ when key.Length == LocalKeys.LogKeyLength && key.StartsWith(LocalKeys.ReplicasStart) =>
            node.Node?.Replicas.GetValueOrDefault(LocalKeys.RangeOf(key))?.Descriptor?.PartitionId,
        _ => null,
    };

    private bool IsAllowed(long partition, string region)
    {
        if (_allowed.Contains((partition, region)))
        {
            return true;
        }

        var answers = _catalogs.Select(catalog => Allows(catalog, partition, region)).OfType<bool>().ToList();
        return answers.Count == 0 || (answers.Contains(true) && _allowed.Add((partition, region)));
    }

    // Null if the catalog does not have the partition. This repeats the rule of the manual, and calls no code of placement.
    private bool? Allows(SystemView catalog, long partition, string region)
    {
        if (catalog.TableOf(partition)?.Info is not { } table
            || catalog.Databases.GetValueOrDefault(table.Database)?.Spec is not { } database)
        {
            return null;
        }

        var home = table.Spec.Locality switch
        {
            TableLocality.RegionalByRow when database.Regions.Contains(table.HomeOf(partition)!) => table.HomeOf(partition)!,
            TableLocality.Regional { Region: { } named } => named,
            _ => database.PrimaryRegion,
        };
        return table.Spec.Locality is TableLocality.Global || Allows(database, home, region)
            || (table.HomeOf(partition) is "" && FormerHomeOf(partition) is { } former && Allows(database, former, region));
    }

    private static bool Allows(DatabaseSpec database, string home, string region) => database.Placement == PlacementPolicy.Restricted
        ? region == home
        : database.SuperRegions.All(group => !group.Regions.Contains(home) || group.Regions.Contains(region));

    // A partition that its table has left keeps old versions, which may stay with their former home.
    private string? FormerHomeOf(long partition) =>
        _catalogs.Select(catalog => catalog.TableOf(partition)?.Info.HomeOf(partition)).LastOrDefault(static home => home is [_, ..]);

    private void Fail(EmbeddedNode node, string owner, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        cluster.World.Fail($"{node.Record.Id} in {node.Record.Region} stores data of {owner}: {Show(key)} = {Show(value)}");

    private static string Show(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        foreach (var b in bytes[..Math.Min(bytes.Length, ShownBytesMax)])
        {
            text.Append(b is >= 0x20 and < 0x7F ? $"{(char)b}" : $"\\{b:x2}");
        }

        return text.ToString();
    }

    private sealed class SearchedLog(Residency residency, NodeRecord node) : IRequestLog
    {
        public double SlowMs => residency.HasTexts ? 0 : double.PositiveInfinity;

        public void Changed(ChangeEntry entry) => residency.CheckLogged(node, entry);

        public void Slow(SlowRequest request) => residency.CheckLogged(node, request);
    }
}
