using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>Adds the requests for rows of REST and the SDK to the <see cref="TableUsage"/>. Stale reads do not count.</summary>
internal sealed class RowRequestUse(GatewayServices core)
{
    private string Region => core.Host.Self.Region;

    /// <summary>Counts a request that was executed, on the called node. Requests of other kinds are ignored.</summary>
    public void Add(object? request, int roundTrips)
    {
        switch (request)
        {
            case Requests.ReadRow { Bound: ReadBound.StrongRead } read:
                AddTenant(AddRead(read.Table, roundTrips), read.Key, write: null, roundTrips);
                break;
            case ReadRows { Bound: ReadBound.StrongRead } read:
                AddRead(read.Table, roundTrips);
                break;
            case Scan { Bound: ReadBound.StrongRead } scan:
                AddRead(scan.Table, roundTrips);
                break;
            case CountRows { Bound: ReadBound.StrongRead } count:
                AddRead(count.Table, roundTrips);
                break;
            case WriteRow write:
                AddTenant(AddWrites(write.Table, [write.Write], roundTrips), write.Write.Key, write.Write, roundTrips);
                break;
            case WriteRows write:
                AddWrites(write.Table, write.Writes.AsSpan(), roundTrips);
                break;
            case ImportRows import:
                AddWrites(import.Table, import.Writes.AsSpan(), roundTrips);
                break;
            case Transact { Transaction: var all } transact:
                var names = all.Reads.Select(static one => one.Table).Concat(all.Conditions.Select(static one => one.Table));
                TablesOf(transact.Database, names, all.Writes).AddTo(core.TableUsage, transact.Database, Region, roundTrips);
                break;
            default:
                break;
        }
    }

    /// <summary>Counts a step that has succeeded, on the node of its transaction.</summary>
    public void AddStep(TransactionUse use, string database, TransactionStep step, int roundTrips)
    {
        switch (step)
        {
            case TransactionStep.Read read:
                use.AddStep(Region, TablesOf(database, read.Rows.Select(static one => one.Table), []), roundTrips);
                break;
            case TransactionStep.Scan scan:
                use.AddStep(Region, TablesOf(database, [scan.Table], []), roundTrips);
                break;
            case TransactionStep.Write write:
                use.AddStep(Region, TablesOf(database, [], write.Writes), roundTrips);
                break;
            case TransactionStep.Commit:
                use.AddCommit(roundTrips);
                break;
            default:
                break;
        }
    }

    private static bool HasForeignKeys(TableDescriptor table) => !table.Spec.ForeignKeys.IsEmpty || !table.Referrers.IsEmpty;

    private static void AddWrites(UsedTablesBuilder used, TableDescriptor table, IEnumerable<RowWrite> writes)
    {
        foreach (var same in writes.GroupBy(static write => write.Kind))
        {
            switch (same.Key)
            {
                case WriteKind.Insert:
                case var _ when !HasForeignKeys(table):
                    used.AddInsert(table);
                    break;
                case WriteKind.Put or WriteKind.Upsert:
                    used.AddInsert(table);
                    var key = table.Spec.PrimaryKey.Select(table.IndexOf);
                    used.AddUpdate(table, Enumerable.Range(0, table.Spec.Columns.Length).Except(key));
                    break;
                case WriteKind.Delete:
                    used.AddDelete(table);
                    break;
                default:
                    var names = same.SelectMany(static write => write.Values).Select(static value => value.Key);
                    used.AddUpdate(table, names.Distinct(StringComparer.Ordinal).Select(table.IndexOf));
                    break;
            }
        }
    }

    // The hot path of reads by key: it allocates nothing.
    private TableDescriptor? AddRead(TableRef name, int roundTrips)
    {
        var table = core.View.FindTable(name)?.Info;
        if (table is not null)
        {
            core.TableUsage.AddCall(table.Database, Region, [table.Id], [], roundTrips);
        }

        return table;
    }

    // The hot path of writes by key: it allocates nothing unless the table has a part in a foreign key.
    private TableDescriptor? AddWrites(TableRef name, ReadOnlySpan<RowWrite> writes, int roundTrips)
    {
        if (core.View.FindTable(name)?.Info is not { } table)
        {
            return null;
        }

        if (!HasForeignKeys(table))
        {
            core.TableUsage.AddCall(table.Database, Region, [], [table.Id], roundTrips);
            return table;
        }

        var used = new UsedTablesBuilder(core.View);
        AddWrites(used, table, writes.ToArray());
        used.Build().AddTo(core.TableUsage, table.Database, Region, roundTrips);
        return table;
    }

    // Counts a request for one row whose key or values name its tenant.
    private void AddTenant(TableDescriptor? table, ImmutableArray<Datum> key, RowWrite? write, int roundTrips)
    {
        if (table is null || table.Spec.ForeignKeys.IsEmpty || NamedTenant.TableFollowedBy(core.View, table) is not { } tenants)
        {
            return;
        }

        var layout = RowLayout.Of(table);
        var positions = RowReferences.PositionsOf(table, layout.References.Following!.Link!.ColumnIds);
        var tenant = new Datum[positions.Length];
        for (var i = 0; i < positions.Length; i++)
        {
            var (column, inKey) = (layout.Column(positions[i]), Array.IndexOf(layout.KeyPositions, positions[i]));
            tenant[i] = inKey >= 0 && inKey < key.Length ? key[inKey] : ValueOf(write, column.Name);
            if (tenant[i].IsNull || tenant[i].Type != column.Type)
            {
                return;
            }
        }

        var ofCommit = write is not null && table.EffectiveGoal == SurvivalGoal.Region ? 1 : 0;
        core.TableUsage.AddTenantCall(table.Database, tenants, tenant, Region, isFar: roundTrips > ofCommit);

        static Datum ValueOf(RowWrite? write, string column) => write?.Values.FirstOrDefault(one => one.Key == column).Value ?? Datum.Null;
    }

    private UsedTables TablesOf(string database, IEnumerable<string> read, ImmutableArray<TransactionWrite> writes)
    {
        var used = new UsedTablesBuilder(core.View);
        foreach (var table in read.Distinct(StringComparer.Ordinal).Select(Find).OfType<TableDescriptor>())
        {
            used.AddRead(table);
        }

        foreach (var same in writes.GroupBy(static one => one.Table, static one => one.Write, StringComparer.Ordinal))
        {
            if (Find(same.Key) is { } table)
            {
                AddWrites(used, table, same);
            }
        }

        return used.Build();

        TableDescriptor? Find(string name) => core.View.FindTable(new(database, name))?.Info;
    }
}
