using System.Runtime.InteropServices;
using OrleansGeo.Reports;

namespace OrleansGeo.Localities;

/// <summary>
/// Adds an open transaction to the <see cref="TableUsage"/> of its node. The commit is a call of its own with the tables of all steps,
/// because it may be the only one that travels.
/// </summary>
internal sealed class TransactionUse(TableUsage usage, string database)
{
    // Both are sorted, and no table is in both.
    private readonly List<long> _read = [];
    private readonly List<long> _written = [];

    /// <summary>The region of the caller; null before the first step.</summary>
    public string? Region { get; private set; }

    public void AddStep(string region, UsedTables tables, int roundTrips)
    {
        Region = region;
        tables.AddTo(usage, database, region, roundTrips, TableCallKind.Step);
        foreach (var id in tables.Written)
        {
            _read.Remove(id);
            Insert(_written, id);
        }

        foreach (var id in tables.Read)
        {
            if (_written.BinarySearch(id) < 0)
            {
                Insert(_read, id);
            }
        }
    }

    public void AddCommit(int roundTrips)
    {
        if (_written.Count > 0)
        {
            usage.AddCall(
                database, Region!, CollectionsMarshal.AsSpan(_read), CollectionsMarshal.AsSpan(_written), roundTrips, TableCallKind.Commit);
        }
    }

    private static void Insert(List<long> ids, long id)
    {
        if (ids.BinarySearch(id) is < 0 and var missing)
        {
            ids.Insert(~missing, id);
        }
    }
}
