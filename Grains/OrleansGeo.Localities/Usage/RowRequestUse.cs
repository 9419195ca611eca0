using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>Adds the requests for rows of REST and the SDK to the <see cref="TableUsage"/>. Stale reads do not count.</summary>
internal sealed class RowRequestUse(GatewayServices core)
{
    /// <summary>Counts a request that was executed. Requests of other kinds are ignored.</summary>
    public void Add(object? request, int roundTrips)
    {
        switch (request)
        {
            case Requests.ReadRow { Bound: ReadBound.StrongRead } read:
                Add(read.Table, writes: false, roundTrips);
                break;
            case ReadRows { Bound: ReadBound.StrongRead } read:
                Add(read.Table, writes: false, roundTrips);
                break;
            case Scan { Bound: ReadBound.StrongRead } scan:
                Add(scan.Table, writes: false, roundTrips);
                break;
            case WriteRow write:
                Add(write.Table, writes: true, roundTrips);
                break;
            case WriteRows write:
                Add(write.Table, writes: true, roundTrips);
                break;
            case ImportRows import:
                Add(import.Table, writes: true, roundTrips);
                break;
            case Transact { Transaction: var all } transact:
                var names = all.Reads.Select(static one => one.Table).Concat(all.Conditions.Select(static one => one.Table));
                Add(transact.Database, names, all.Writes.Select(static one => one.Table), roundTrips);
                break;
            case StepTransaction { Step: TransactionStep.Read read } step:
                Add(step.Database, read.Rows.Select(static one => one.Table), [], roundTrips);
                break;
            case StepTransaction { Step: TransactionStep.Scan scan } step:
                Add(new(step.Database, scan.Table), writes: false, roundTrips);
                break;
            case StepTransaction { Step: TransactionStep.Write write } step:
                Add(step.Database, [], write.Writes.Select(static one => one.Table), roundTrips);
                break;
            default:
                break;
        }
    }

    // The hot path of reads and writes by key: it allocates nothing unless the table has foreign keys.
    private void Add(TableRef name, bool writes, int roundTrips)
    {
        if (core.View.FindTable(name)?.Info is not { } table)
        {
            return;
        }

        if (writes && !table.Spec.ForeignKeys.IsEmpty)
        {
            Add(name.Database, [], [name.Table], roundTrips);
            return;
        }

        ReadOnlySpan<long> ids = [table.Id];
        core.TableUsage.AddCall(table.Database, core.Host.Self.Region, writes ? [] : ids, writes ? ids : [], roundTrips);
    }

    private void Add(string database, IEnumerable<string> read, IEnumerable<string> written, int roundTrips)
    {
        TableInfo[] changed = [.. Find(database, written)];
        var parents = changed.SelectMany(static table => table.Spec.ForeignKeys).Select(static key => key.Link!.Parent);
        UsedTables.Of(Find(database, read).Select(static one => one.Id).Concat(parents), changed.Select(static one => one.Id))
            .AddTo(core.TableUsage, database, core.Host.Self.Region, roundTrips);
    }

    private IEnumerable<TableInfo> Find(string database, IEnumerable<string> names) =>
        names.Distinct(StringComparer.Ordinal).Select(name => core.View.FindTable(new(database, name))?.Info).OfType<TableInfo>();
}

/// <summary>The ids of the tables that a statement or request only reads, and of those that it writes. Both lists are sorted.</summary>
internal sealed record UsedTables(ImmutableArray<long> Read, ImmutableArray<long> Written)
{
    public static UsedTables Of(IEnumerable<long> read, IEnumerable<long> written)
    {
        ImmutableArray<long> changed = [.. written.Distinct().Order()];
        return new([.. read.Except(changed).Order()], changed);
    }

    public void AddTo(TableUsage usage, string database, string region, int roundTrips)
    {
        if (Read.Length + Written.Length > 0)
        {
            usage.AddCall(database, region, Read.AsSpan(), Written.AsSpan(), roundTrips);
        }
    }
}
