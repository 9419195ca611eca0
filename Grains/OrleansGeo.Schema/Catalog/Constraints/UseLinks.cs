namespace OrleansGeo.Schema;

/// <summary>Applies the <see cref="UseRules"/> to the writes of a change outside of a draft. Pure.</summary>
internal static class UseLinks
{
    /// <summary>False if some writes change no record that has or is needed by a use. The view may be older than the writes.</summary>
    public static bool AreConcerned(SystemView view, ImmutableArray<KeyWrite> writes) => writes.Any(write =>
    {
        if (ForeignKeyRecords.NameOf(write.Key) is not { } name)
        {
            return false;
        }

        // A new use writes the needed record, so a view that has this version of it has all its users.
        var known = view.Tables.GetValueOrDefault((name.Database, name.Table));
        return (write.Precondition.IfMatch is [var read] && known?.Version != read)
            || (known is not null && ObjectGraph.Of(view, name.Database).UsesOf(known.Info.Identity).Any())
            || (ForeignKeyRecords.TableOf(write) is { } next && (ObjectUses.Of(next).Any() || next.Spec.Kind != RecordKind.Table));
    });

    /// <summary>Returns the writes, which then also require that the newly needed records are unchanged; or the refusal.</summary>
    /// <param name="view">The catalog, at least as new as the records from which the writes were made.</param>
    /// <param name="writes">The writes. Their tables are in one database.</param>
    public static (CatalogPlan? Plan, GeoError? Error) Follow(SystemView view, ImmutableArray<KeyWrite> writes)
    {
        var (changed, database) = (new SortedDictionary<long, TableDescriptor?>(), "");
        foreach (var write in writes)
        {
            if (ForeignKeyRecords.NameOf(write.Key) is not { } name || UnfinishedTables.IsName(name.Table))
            {
                continue;
            }

            database = name.Database;
            if (view.Tables.GetValueOrDefault((database, name.Table)) is { } former)
            {
                changed.TryAdd(former.Info.Identity, null);
            }

            if (ForeignKeyRecords.TableOf(write) is { } next)
            {
                changed[next.Identity] = next;
            }
        }

        var rules = new UseRules(ObjectGraph.Of(view, database), changed);
        var (linked, outdated) = TypeLinks.Follow(view, writes);
        return (rules.Check() ?? outdated) is { } error ? (null, error)
            : (new([.. linked!.Writes, .. rules.Needed.Select(one => IndexRequests.Write(view.TableOf(one.Id)!, one))]), null);
    }
}
