using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Checks databases and tables. Every error names the invalid field and what is missing. Pure.</summary>
internal static class CatalogRules
{
    /// <summary>Returns null when the database is valid and its regions exist.</summary>
    public static GeoError? Check(DatabaseSpec spec, IReadOnlySet<string> knownRegions)
    {
        if (CheckName(spec.Name, "name", NameKind.Database) is { } badName)
        {
            return badName;
        }

        if (spec.Regions.IsDefaultOrEmpty)
        {
            return Invalid("regions", "a database must have at least one region, the primary");
        }

        for (var i = 0; i < spec.Regions.Length; i++)
        {
            if (spec.Regions.IndexOf(spec.Regions[i]) != i)
            {
                return Invalid("regions", $"the region {spec.Regions[i]} is listed twice");
            }

            if (CheckRegion(spec.Regions[i], "regions", knownRegions) is { } unknown)
            {
                return unknown;
            }
        }

        if (!spec.Regions.Contains(spec.PrimaryRegion))
        {
            return Error("primaryRegion", "region-not-in-database", $"the primary region {spec.PrimaryRegion} is not in the regions");
        }

        return spec.Survive is not (SurvivalGoal.Zone or SurvivalGoal.Region) ? Invalid("survive", "the goal must be zone or region")
            : spec.Placement is not (PlacementPolicy.Default or PlacementPolicy.Restricted)
                ? Invalid("placement", "the placement must be default or restricted")
            : CheckRoles(spec, knownRegions) ?? PlacementRules.CheckSuperRegions(spec);
    }

    /// <summary>Returns null when the table is valid in its database.</summary>
    /// <param name="spec">The table as the client specified it.</param>
    /// <param name="database">Its database.</param>
    /// <param name="normal">
    /// The same table with its region column added, its key columns marked as not nullable, and its texts of SQL in their usual form.
    /// </param>
    public static GeoError? Check(TableSpec spec, DatabaseSpec database, out TableSpec normal)
    {
        var badName = ReferenceEquals(spec, AdvisoryTable.Spec) ? null : CheckTableName(spec.Name);
        normal = spec = FollowingKeys.ToStored(LocalityRules.WithRegionColumn(spec));
        var columns = spec.Columns;
        if ((badName ?? CheckColumns(ref columns, "columns") ?? CheckPrimaryKey(spec)) is { } error)
        {
            return error;
        }

        if (spec.Locality is not (TableLocality.Regional or TableLocality.RegionalByRow or TableLocality.Global))
        {
            return Error("locality", "unknown-locality", "the locality must be regional, regional by row, or global");
        }

        if (spec.Locality is TableLocality.RegionalByRow byRow && LocalityRules.Check(spec, byRow, database) is { } badLocality)
        {
            return badLocality;
        }

        if (spec.Locality is TableLocality.Regional { Region: { } home } && !database.Regions.Contains(home))
        {
            return Error("locality", "region-not-in-database",
                $"the region {home} is not a region of the database; its regions are {string.Join(", ", database.Regions)}");
        }

        if (spec.Survive is { } goal && goal is not (SurvivalGoal.Zone or SurvivalGoal.Region))
        {
            return Invalid("survive", "the goal must be zone or region");
        }

        if ((PlacementRules.CheckRegions(spec, database) ?? IndexRules.Check(spec) ?? ExpiryChanges.Check(spec, "expiry.")) is { } unknown)
        {
            return unknown;
        }

        columns = [.. columns.Select(column => spec.PrimaryKey.Contains(column.Name) ? column with { Nullable = false } : column)];
        return ConstraintRules.Check(spec with { Columns = columns }, out normal);
    }

    /// <summary>Returns null when the new columns are valid for the table.</summary>
    /// <param name="change">The change as the client specified it.</param>
    /// <param name="table">The table.</param>
    /// <param name="added">The new columns in their usual form.</param>
    public static GeoError? Check(TableChange change, TableDescriptor table, out ImmutableArray<ColumnSpec> added)
    {
        added = change.AddColumns;
        if (added.IsDefaultOrEmpty)
        {
            return Invalid("addColumns", "the change must list at least one column to add");
        }

        var all = table.Spec.Columns.AddRange(added);
        var error = CheckColumns(ref all, "addColumns") ?? ColumnRules.CheckFree(table, added);
        added = all[^added.Length..];
        return error;
    }

    private static GeoError? CheckRoles(DatabaseSpec spec, IReadOnlySet<string> knownRegions)
    {
        var isRegionGoal = spec.Survive == SurvivalGoal.Region;
        if (isRegionGoal && spec.Placement == PlacementPolicy.Restricted)
        {
            return Error(
                "placement", "region-goal-restricted",
                    "surviving a region needs replicas outside the home region, which restricted placement forbids");
        }

        if (spec.SecondaryRegion is { } secondary)
        {
            if (!isRegionGoal)
            {
                return Error("secondaryRegion", "secondary-needs-region-goal", "a secondary region requires the goal to survive a region");
            }

            if (!spec.Regions.Contains(secondary) || string.Equals(secondary, spec.PrimaryRegion, StringComparison.Ordinal))
            {
                return Error("secondaryRegion", "region-not-in-database",
                    $"the secondary region {secondary} must be a region of the database other than the primary");
            }
        }

        if (spec.WitnessRegion is not { } witness)
        {
            return null;
        }

        return !isRegionGoal || spec.Regions.Length != 2 || spec.Regions.Contains(witness)
            ? Error(
                "witnessRegion",
                "witness-needs-two-regions",
                "a witness region must be a third region, for a database with two regions and the goal to survive a region")
            : CheckRegion(witness, "witnessRegion", knownRegions);
    }

    private static GeoError? CheckColumns(ref ImmutableArray<ColumnSpec> columns, string field)
    {
        if (columns.IsDefaultOrEmpty || columns.Length > GeoLimits.ColumnsMax)
        {
            return Invalid(field, $"a table must have 1 to {GeoLimits.ColumnsMax} columns");
        }

        var names = new HashSet<string>(StringComparer.Ordinal);
        var normal = columns.ToArray();
        foreach (ref var column in normal.AsSpan())
        {
            if ((CheckName(column.Name, field, NameKind.Member) ?? ColumnDefinitions.Check(column, out column)) is { } error)
            {
                return error;
            }

            if (!names.Add(column.Name))
            {
                return Error(column.Name, "duplicate-column", $"the column {column.Name} is listed twice")
                    .WithState(SqlStates.DuplicateColumn);
            }
        }

        columns = [.. normal];
        return null;
    }

    private static GeoError? CheckPrimaryKey(TableSpec spec)
    {
        if (spec.PrimaryKey.IsDefaultOrEmpty || spec.PrimaryKey.Length > GeoLimits.KeyColumnsMax)
        {
            return Invalid("primaryKey", $"a primary key must have 1 to {GeoLimits.KeyColumnsMax} columns");
        }

        for (var i = 0; i < spec.PrimaryKey.Length; i++)
        {
            var name = spec.PrimaryKey[i];
            if (spec.PrimaryKey.IndexOf(name) != i)
            {
                return Error("primaryKey", "duplicate-column", $"the column {name} is listed twice in the primary key");
            }

            if (!spec.Columns.Any(column => string.Equals(column.Name, name, StringComparison.Ordinal)))
            {
                return Error("primaryKey", "unknown-column", $"the table has no column {name} for its primary key");
            }
        }

        return null;
    }

    /// <summary>Returns null when a name is valid.</summary>
    public static GeoError? CheckName(string name, string field, NameKind kind) =>
        name is not null && ObjectNames.IsValid(name, kind) ? null : DefinitionErrors.Of(
            SqlStates.InvalidName,
            "bad-name",
            $"a name must have {ObjectNames.FormOf(kind)}: {(name is null ? "it is missing" : DatumText.Quote(name))}",
            field);

    /// <summary>Returns null when users can give a name to a table.</summary>
    public static GeoError? CheckTableName(string name) => CheckName(name, "name", NameKind.Table);

    private static GeoError? CheckRegion(string region, string field, IReadOnlySet<string> known) => known.Contains(region)
        ? null
        : Error(field, "unknown-region",
            $"no node is in the region {DatumText.Quote(region)}; there are {string.Join(", ", known.Order(StringComparer.Ordinal))}");

    private static GeoError Invalid(string field, string detail) => new(GeoErrorKind.Unprocessable, "invalid", detail, field);

    private static GeoError Error(string field, string code, string detail) => new(GeoErrorKind.Unprocessable, code, detail, field);
}
