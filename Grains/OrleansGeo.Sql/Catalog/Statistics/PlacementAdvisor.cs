using OrleansGeo.Descriptions;
using OrleansGeo.Reports;
using OrleansGeo.Schema;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Finds tables with one home that should be global, or at home elsewhere. It prices the counted calls before and after each change. A call
/// never saves more round trips than were measured. Pure.
/// </summary>
internal sealed class PlacementAdvisor
{
    /// <summary>A change must save so many round trips, after those that it adds.</summary>
    public const int SavedMin = 100;

    /// <summary>A change must save so many round trips for each one that it adds.</summary>
    public const int HomeGainMin = 2;

    /// <summary>Every node must have counted for so long.</summary>
    public static readonly TimeSpan PeriodMin = TimeSpan.FromMinutes(1);

    // A write of a global table waits for the farthest region, so that change must save more.
    private const int GlobalGainMin = 10;

    private readonly DatabaseSpec _database;
    private readonly TableDescriptor[] _tables;
    private readonly Evidence _evidence;
    private readonly ILookup<long, Use> _uses;

    public PlacementAdvisor(DatabaseSpec database, TableDescriptor[] tables, Evidence evidence)
    {
        (_database, _tables, _evidence) = (database, tables, evidence);
        var (byId, period) = (tables.ToDictionary(static table => table.Id), evidence.Period);
        var uses = from node in evidence.Nodes
                   from calls in node.Calls
                   let known = calls.Read.Concat(calls.Written).Where(byId.ContainsKey).Select(id => byId[id])
                   select new Use(calls, [.. known], period / node.Period);
        _uses = uses.SelectMany(static use => use.Tables, static (use, table) => (table.Id, Use: use))
            .ToLookup(static one => one.Id, static one => one.Use);
    }

    /// <summary>Returns the best changes, of which no two have a table in common.</summary>
    /// <param name="following">The changes of the <see cref="FollowingAdvisor"/>. They win against others with the same saving.</param>
    public IEnumerable<TableAdvice> Advise(List<TableAdvice> following)
    {
        if (!_evidence.CoversAllRegions)
        {
            return [];
        }

        TableDescriptor[] movable = [.. _tables.Where(table => HasOneHome(table) && _uses.Contains(table.Id))];
        var homes = from tables in movable.Select(static table => new[] { table }).Concat(GroupsOf(movable))
                    from region in _database.Regions
                    where region != tables[0].HomeRegion
                    select TryChange(tables, new TableLocality.Regional(region));
        var taken = new HashSet<string>(StringComparer.Ordinal);
        var best = new List<TableAdvice>();
        foreach (var advice in homes.Concat(movable.Select(table => TryChange([table], new TableLocality.Global()))).OfType<TableAdvice>()
            .Concat(following).OrderByDescending(static one => one.SavedRoundTrips)
            .ThenBy(static one => (one.Kind != AdviceKind.Follows, one.Tables.Length, one.Kind))
            .ThenBy(static one => one.Statement, StringComparer.Ordinal))
        {
            if (!taken.Overlaps(advice.Tables))
            {
                taken.UnionWith(advice.Tables);
                best.Add(advice);
            }
        }

        return best;
    }

    private static bool HasOneHome(TableDescriptor table) => table is { Spec.Locality: TableLocality.Regional, Becomes: null };

    private static long CommitsTo(TableDescriptor table, Use use) =>
        use.Calls.Kind != TableCallKind.Step && use.Calls.Written.Contains(table.Id) ? use.Calls.Calls : 0;

    private static string Share(IEnumerable<Use> uses, Func<TableCalls, bool> matches)
    {
        TableCalls[] all = [.. uses.Select(static use => use.Calls).Where(static calls => calls.Kind != TableCallKind.Commit)];
        return AmountText.Percent((double)all.Where(matches).Sum(static one => one.Calls) / Math.Max(1, all.Sum(static one => one.Calls)));
    }

    // Tables of one home that are used together may save nothing unless they move together.
    private IEnumerable<TableDescriptor[]> GroupsOf(TableDescriptor[] movable)
    {
        var seen = new HashSet<long>();
        foreach (var first in movable.Where(table => seen.Add(table.Id)))
        {
            List<TableDescriptor> group = [first];
            for (var i = 0; i < group.Count; i++)
            {
                group.AddRange(_uses[group[i].Id].SelectMany(static use => use.Tables)
                    .Where(other => HasOneHome(other) && other.HomeRegion == first.HomeRegion && seen.Add(other.Id)));
            }

            if (group.Count > 1)
            {
                yield return [.. group.OrderBy(static table => table.Spec.Name, StringComparer.Ordinal)];
            }
        }
    }

    private TableAdvice? TryChange(TableDescriptor[] tables, TableLocality locality)
    {
        var none = 0L;
        var after = tables.ToDictionary(static table => table.Id, table =>
            TableLocalityChanges.Follow(table with { Spec = table.Spec with { Locality = locality } }, _database, ref none));
        Use[] uses = [.. tables.SelectMany(table => _uses[table.Id]).Distinct()];
        var (saved, added, weighted, isGlobal) = (0L, 0L, 0.0, locality is TableLocality.Global);
        foreach (var use in uses)
        {
            var saving = SavingOf(use, Array.ConvertAll(use.Tables, table => after.GetValueOrDefault(table.Id, table)));
            (saved, added) = (saved + Math.Max(0, saving), added + Math.Max(0, -saving));

            // A write that has waited for the nearest region needs no further round trip, but that one becomes longer.
            var slowed = isGlobal ? CommitsTo(tables[0], use) : 0;
            weighted += Math.Max(slowed, -saving) * use.Weight;
        }

        if (saved - added < SavedMin || saved < weighted * (isGlobal ? GlobalGainMin : HomeGainMin)
            || !Array.TrueForAll(tables, table => IsAllowed(table, locality)))
        {
            return null;
        }

        var names = string.Join(", ", tables.Select(Advisor.NameInStatement));
        return new(
            isGlobal ? AdviceKind.GlobalTable : AdviceKind.HomeRegion, [.. tables.Select(static table => table.Spec.Name)],
            locality is TableLocality.Regional { Region: { } home } ? ReasonToMove(tables, home, uses) : ReasonForGlobal(tables[0], uses),
            $"ALTER TABLE {names} SET LOCALITY {TablePrinter.LocalityOf(locality)}", saved - added, SavedRowsRead: 0);
    }

    // The catalog would accept a change that takes the rows out of their super region, so that is checked here.
    private bool IsAllowed(TableDescriptor table, TableLocality locality)
    {
        var (permitted, none) = (Domicile.RegionsOf(_database, table.HomeRegion), 0L);
        return (permitted.IsEmpty || (locality is TableLocality.Regional { Region: { } home } && permitted.Contains(home)))
            && TableLocalityChanges.Check(table, new(locality), _database, ref none, out _) is null;
    }

    // Negative if the calls would cost more.
    private long SavingOf(Use use, TableDescriptor[] changed)
    {
        var (calls, before, after) = (use.Calls, PriceOf(use.Calls, use.Tables), PriceOf(use.Calls, changed));
        if (after >= before)
        {
            return calls.Calls * (before - after);
        }

        // It is not known in which regions the rows of a regional-by-row table were.
        return after == 0 && !Array.Exists(changed, static table => table.Spec.Locality is TableLocality.RegionalByRow) ? calls.RoundTrips
            : Math.Clamp(calls.RoundTrips - (calls.Calls * after), 0, calls.Calls * (before - after));
    }

    // The least round trips of a call. One whose tables have one home is sent there whole.
    private int PriceOf(TableCalls calls, TableDescriptor[] tables)
    {
        var (homes, waitsForRegions) = (new HashSet<string>(StringComparer.Ordinal), false);
        foreach (var table in tables)
        {
            var isWritten = calls.Written.Contains(table.Id);
            waitsForRegions |= isWritten && (table.Spec.Locality is TableLocality.Global || table.EffectiveGoal == SurvivalGoal.Region);
            if (table.Spec.Locality is TableLocality.Regional || (table.Spec.Locality is TableLocality.Global global
                && (isWritten || global.Except.Contains(calls.Region) || !_database.Regions.Contains(calls.Region))))
            {
                homes.Add(table.HomeRegion);
            }
        }

        var toHomes = homes.Count > 1 ? 2 : homes.Count(home => home != calls.Region);
        return toHomes + (waitsForRegions && calls.Kind != TableCallKind.Step ? 1 : 0);
    }

    private string ReasonForGlobal(TableDescriptor table, Use[] uses)
    {
        var reads = uses.Where(use => !use.Calls.Written.Contains(table.Id));
        var written = uses.Sum(use => CommitsTo(table, use)) switch
        {
            0 => "not written",
            1 => "written once",
            2 => "written twice",
            var writes => $"written {Advisor.Number(writes)} times",
        };
        return $"{_evidence.InPeriod}, {Share(reads, calls => calls.Region != table.HomeRegion)} of the reads of "
            + $"{table.Spec.Name} came from other regions than {table.HomeRegion}, and it was {written}.";
    }

    private string ReasonToMove(TableDescriptor[] tables, string home, Use[] uses) =>
        $"{_evidence.InPeriod}, {Share(uses, calls => calls.Region == home)} of the reads and writes of "
        + $"{AmountText.Some(tables.Select(static table => table.Spec.Name))} came from {home}, and "
        + $"{Share(uses, calls => calls.Region == tables[0].HomeRegion)} from the home region {tables[0].HomeRegion}.";

    // The weight scales the calls of a node that has counted for a shorter time. It applies only to the round trips that a change adds.
    private sealed class Use(TableCalls calls, TableDescriptor[] tables, double weight)
    {
        public TableCalls Calls => calls;

        public TableDescriptor[] Tables => tables;

        public double Weight => weight;
    }
}
