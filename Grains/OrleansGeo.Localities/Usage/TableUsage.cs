using System.Runtime.InteropServices;
using OrleansGeo.Reports;

namespace OrleansGeo.Localities;

/// <summary>
/// Counts how the tables are used on this node, through any interface, as the evidence for advice. The counts have two generations, and
/// the older one is dropped when the younger one is a day old or full. So they are complete for the period that they name.
/// </summary>
internal sealed class TableUsage(TimeProvider time)
{
    // The keys of a generation, and the ids of tables in them.
    private const int WeightMax = 20_000;

    private static readonly TimeSpan s_generationTime = TimeSpan.FromDays(1);

    private Generation _young = new(time.GetTimestamp());
    private Generation? _old;

    /// <summary>Counts a statement or request. See <see cref="TableCalls"/>.</summary>
    public void AddCall(
        string database, string region, ReadOnlySpan<long> read, ReadOnlySpan<long> written, int roundTrips,
        TableCallKind kind = TableCallKind.Whole)
    {
        var (young, key) = (Young(), new CallKey(region, HashOf(read, written), kind));
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(young.Calls, key, out var exists);
        if (!exists)
        {
            count.Subject = (database, [.. read], [.. written]);
            young.Weight += 1 + read.Length + written.Length;
        }

        count.Calls++;
        count.RoundTrips += roundTrips;
    }

    /// <summary>Counts a search for children. See <see cref="ChildSearches"/>.</summary>
    public void AddSearch(ForeignKey key, long rowsRead, int children)
    {
        var (young, name) = (Young(), (key.Child.Database, key.Child.Id, key.Spec.Name));
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(young.Searches, name, out var exists);
        young.Weight += exists ? 0 : 1;
        count = (count.Searches + 1, count.RowsRead + rowsRead, count.Children + children);
    }

    /// <summary>Counts a statement that FOLLOWS would keep in one region. See <see cref="CallsByParent"/>.</summary>
    public void AddCallByParent(TableDescriptor table, string key, string region, int roundTrips)
    {
        var (young, name) = (Young(), (table.Database, table.Id, key, region));
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(young.ByParent, name, out var exists);
        young.Weight += exists ? 0 : 1;
        count = (count.Calls + 1, count.RoundTrips + roundTrips);
    }

    /// <inheritdoc cref="TenantCounts.Add"/>
    public void AddTenantCall(string database, long table, ReadOnlySpan<Datum> key, string region, bool isFar) =>
        Young().Tenants.Add(database, table, key, region, isFar);

    /// <summary>Returns the counts of a database. Equal tables and regions may occur twice.</summary>
    public NodeTableUse Report(string database)
    {
        var young = Young();
        Generation[] all = _old is null || young.ClearedAt.ContainsKey(database) ? [young] : [_old, young];
        var calls = from one in all.SelectMany(static generation => generation.Calls)
                    let count = one.Value
                    where count.Subject.Database == database
                    select new TableCalls(one.Key.Region, count.Subject.Read, count.Subject.Written, count.Calls, count.RoundTrips)
                    {
                        Kind = one.Key.Kind,
                    };
        var searches = from one in all.SelectMany(static generation => generation.Searches)
                       where one.Key.Database == database
                       select new ChildSearches(one.Key.Table, one.Key.Key, one.Value.Searches, one.Value.RowsRead, one.Value.Children);
        var byParent = from one in all.SelectMany(static generation => generation.ByParent)
                       where one.Key.Database == database
                       select new CallsByParent(one.Key.Table, one.Key.Key, one.Key.Region, one.Value.Calls, one.Value.RoundTrips);
        return new(time.GetElapsedTime(all[0].ClearedAt.GetValueOrDefault(database, all[0].Began)), [.. calls], [.. searches])
        {
            ByParent = [.. byParent],
            Tenants = [.. all.SelectMany(generation => generation.Tenants.Report(database))],
            ForgottenCallsMax = all.Sum(static generation => generation.Tenants.ForgottenCallsMax),
        };
    }

    /// <summary>Begins a new period for a database, or for all with null.</summary>
    public void Clear(string? database)
    {
        if (database is null)
        {
            (_old, _young) = (null, new(time.GetTimestamp()));
            return;
        }

        var young = Young();
        young.Weight++;
        young.ClearedAt[database] = time.GetTimestamp();
        Array.ForEach([.. young.Calls.Where(one => one.Value.Subject.Database == database)], one => young.Calls.Remove(one.Key));
        Array.ForEach([.. young.Searches.Keys.Where(key => key.Database == database)], key => young.Searches.Remove(key));
        Array.ForEach([.. young.ByParent.Keys.Where(key => key.Database == database)], key => young.ByParent.Remove(key));
        young.Tenants.Clear(database);
        _old?.Tenants.Clear(database);
    }

    // The ids of tables are positive, and unique in the cluster.
    private static ulong HashOf(ReadOnlySpan<long> read, ReadOnlySpan<long> written)
    {
        const ulong Prime = 1_099_511_628_211;
        var hash = (ulong)read.Length;
        foreach (var id in read)
        {
            hash = unchecked((hash * Prime) + (ulong)id);
        }

        foreach (var id in written)
        {
            hash = unchecked((hash * Prime) - (ulong)id);
        }

        return hash;
    }

    private Generation Young()
    {
        if (_young.Weight >= WeightMax || time.GetElapsedTime(_young.Began) >= s_generationTime)
        {
            (_old, _young) = (_young, new(time.GetTimestamp()));
        }

        return _young;
    }

    private readonly record struct CallKey(string Region, ulong Tables, TableCallKind Kind);

    [StructLayout(LayoutKind.Auto)]
    private struct CallCount
    {
        public (string Database, ImmutableArray<long> Read, ImmutableArray<long> Written) Subject;
        public long Calls;
        public long RoundTrips;
    }

    private sealed class Generation(long began)
    {
        public long Began => began;

        public int Weight { get; set; }

        public Dictionary<CallKey, CallCount> Calls { get; } = [];

        public Dictionary<(string Database, long Table, string Key), (long Searches, long RowsRead, long Children)> Searches { get; } = [];

        public Dictionary<(string Database, long Table, string Key, string Region), (long Calls, long RoundTrips)> ByParent { get; } = [];

        // It has a bound of its own, so that many tenants do not shorten the period.
        public TenantCounts Tenants { get; } = new();

        public Dictionary<string, long> ClearedAt { get; } = new(StringComparer.Ordinal);
    }
}
