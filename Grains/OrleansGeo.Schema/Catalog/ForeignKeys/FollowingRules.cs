using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>The rules that FOLLOWS adds to those of <see cref="ForeignKeyRules"/>. Pure.</summary>
internal static class FollowingRules
{
    public const string Field = "locality.follows";

    /// <summary>Returns the reason why a table cannot follow another one, as far as their definitions show it; or null.</summary>
    public static (string State, string Why)? FindObstacle(ForeignKeySpec key, TableSpec child, TableSpec parent)
    {
        if (parent.Locality is not TableLocality.RegionalByRow ofParent)
        {
            return (SqlStates.InvalidTableDefinition, $"{parent.Name} must be regional by row");
        }

        if (child.Locality is not TableLocality.RegionalByRow own || child.Name == parent.Name)
        {
            return (SqlStates.InvalidTableDefinition, "only another table that is regional by row can follow");
        }

        var why = own.As is not null || own.Rehome != RehomePolicy.Never
                ? $"the region of a row of {child.Name} is that of its parent, so it can be neither computed nor rehomed"
            : child.PrimaryKey.Contains(own.Column) || child.ForeignKeys.Append(key).Any(one => one.Columns.Contains(own.Column))
                ? $"the region column {own.Column} of {child.Name} changes with the parent, so no key can contain it"
            : ofParent.Rehome != RehomePolicy.Never ? $"the rows of {parent.Name} cannot be rehomed, because their followers would move too"
            : parent.PrimaryKey.Contains(ofParent.Column) ? $"the primary key of {parent.Name} cannot contain its region column"
            : key.Name != FollowingKeys.Name || key.IsDeferrable ? "it can be neither renamed nor deferred"
            : null;
        return why is null ? null : (SqlStates.FeatureNotSupported, why);
    }

    /// <summary>Does the same for any key with its link. No ordinary key may contain the region of a follower.</summary>
    public static (string State, string Why)? FindObstacle(ForeignKeySpec key, TableDescriptor child, TableDescriptor parent)
    {
        if (key.IsFollowing)
        {
            var named = ForeignKeyRecords.WithNames(key, child, parent);
            return child.Becomes is not null || parent.Becomes is not null
                ? (SqlStates.FeatureNotSupported, "both tables must stay regional by row")
                : FindObstacle(named, FollowingKeys.Without(child.Spec), parent.Spec);
        }

        return FollowingKeys.Of(parent.Spec) is not null && ForeignKeyRules.RegionIn(parent, key.Link!.ParentColumnIds) is not null
            ? (SqlStates.FeatureNotSupported, $"it cannot refer to the region column of {parent.Spec.Name}, which follows another table")
            : null;
    }

    /// <summary>Returns null unless a new key, which has its link, would let a table follow one of its own followers.</summary>
    public static GeoError? CheckCycle(SystemView view, ForeignKeySpec key, TableDescriptor child)
    {
        var seen = new HashSet<long>();
        for (var next = key.IsFollowing ? key : null; next?.Link?.Parent is { } id && seen.Add(id);)
        {
            next = id != child.Id && view.TableOf(id) is { } parent ? FollowingKeys.Of(parent.Info.Spec) : null;
        }

        return seen.Contains(child.Id)
            ? Invalid(key, (SqlStates.InvalidTableDefinition, $"{key.ReferencedTable} follows {child.Spec.Name} already"))
            : null;
    }

    /// <summary>
    /// True if a change ends what nodes conclude from FOLLOWS: that rows are with their parents, or that no row has outlived its parent.
    /// The ranges must refuse the earlier definition before any node uses the new one.
    /// </summary>
    public static bool IsWeakened(TableSpec before, TableSpec after) => FollowingKeys.Of(before) is { IsTentative: false }
        && (FollowingKeys.Of(after) is null || (!FollowingKeys.MayHaveOrphans(before) && FollowingKeys.MayHaveOrphans(after)));

    /// <summary>Returns the keys of a table for which <see cref="LocalChildren.AreWatched"/>, if their parents are known.</summary>
    public static IEnumerable<ForeignKeySpec> WatchedKeysOf(TableDescriptor child, Func<long, TableDescriptor?> findTable) =>
        FollowingKeys.OthersIn(child.Spec)
            .Where(key => findTable(key.Link!.Parent) is { } parent && FollowingKeys.Of(parent.Spec) is not null);

    /// <summary>
    /// Refuses such a change, and the loss of such a key, where nodes may use both definitions for a while. A draft can make it.
    /// </summary>
    public static GeoError? CheckAlteration(SystemView view, TableDescriptor before, TableDescriptor after)
    {
        var kept = after.Spec.ForeignKeys.RemoveAll(key => !key.Link!.ColumnIds.All(after.ColumnIds.Contains));
        var keepsWatched = WatchedKeysOf(before, id => view.TableOf(id)?.Info).All(key => kept.Any(one => one.Name == key.Name));
        return keepsWatched && !IsWeakened(before.Spec, after.Spec with { ForeignKeys = kept }) ? null : DefinitionErrors.Of(
            SqlStates.DependentObjects,
            "used-by-follows",
            $"the FOLLOWS clause of {before.Spec.Name} needs that column or foreign key: first set the locality without that clause, "
            + "or make the change in SQL",
            "table");
    }

    public static GeoError Invalid(ForeignKeySpec key, (string State, string Why) obstacle) =>
        DefinitionErrors.Of(obstacle.State, "bad-follows", $"the table cannot follow {key.ReferencedTable}: {obstacle.Why}", Field);
}
