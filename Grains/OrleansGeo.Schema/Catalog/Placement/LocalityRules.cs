using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>Checks the locality of tables that are regional by row. Every error names the invalid part of the locality. Pure.</summary>
internal static class LocalityRules
{
    private const string Field = "locality";
    private const string AsField = "locality.as";

    /// <summary>
    /// Returns the table with its region column: adds the column at the end if it is not listed, and makes it not nullable. Returns any
    /// other table unchanged.
    /// </summary>
    public static TableSpec WithRegionColumn(TableSpec spec)
    {
        if (spec.Locality is not TableLocality.RegionalByRow locality || spec.Columns.IsDefault)
        {
            return spec;
        }

        var columns = spec.Columns.Any(column => IsNamed(column, locality.Column))
            ? spec.Columns
            : spec.Columns.Add(new(locality.Column, DatumType.String));
        return spec with
        {
            Columns = [.. columns.Select(column => IsNamed(column, locality.Column) ? column with { Nullable = false } : column)],
        };
    }

    /// <summary>Returns null when the locality is valid for the table, including its region column, in its database.</summary>
    public static GeoError? Check(TableSpec spec, TableLocality.RegionalByRow locality, DatabaseSpec database)
    {
        var column = spec.Columns.First(column => IsNamed(column, locality.Column));
        var isKey = spec.PrimaryKey.Contains(locality.Column);
        return CatalogRules.CheckName(locality.Column, $"{Field}.column", NameKind.Member)
            ?? CheckColumn(column, locality, database)
            ?? RegionTypes.CheckLabels(spec, locality, database.Regions)
            ?? (locality.As is { } rule ? CheckRule(spec, locality.Column, rule, database) : null)
            ?? (locality.Rehome == RehomePolicy.Never ? null
                : locality.Rehome is not (RehomePolicy.OnWrite or RehomePolicy.OnAccess)
                    ? Error($"{Field}.rehome", "unknown-value", "rehome must be never, on-write or on-access")
                : locality.As is not null
                    ? Error($"{Field}.rehome", "region-computed", "rows with a computed region cannot be rehomed")
                : isKey ? Error($"{Field}.rehome", "region-in-key", $"{locality.Column} is part of the key, which never changes")
                : null);
    }

    /// <summary>
    /// Returns null when a table that is regional by row can change to another such locality. The rule for the region cannot change,
    /// because every row would have to be read and moved.
    /// </summary>
    public static GeoError? CheckMove(TableLocality.RegionalByRow now, TableLocality.RegionalByRow then) => then.Column != now.Column
            ? Error($"{Field}.column", "region-column-stays", $"the region column is {now.Column} and cannot be replaced")
        : then.As is not null && !IsSame(then, now)
            ? Error(AsField, "region-rule-stays", "the rule that computes the region of rows cannot be changed, only removed")
        : null;

    private static GeoError? CheckColumn(ColumnSpec column, TableLocality.RegionalByRow locality, DatabaseSpec database)
    {
        if (column.Type != DatumType.String)
        {
            return Error($"{Field}.column", "wrong-type", $"the region column {column.Name} contains regions: its type must be string");
        }

        if (column.Default is not { IsNull: false } value)
        {
            return null;
        }

        return locality.As is not null
            ? Error(column.Name, "region-computed", $"the region column {column.Name} is computed and cannot have a default")
            : CheckRegion(value.AsString(), column.Name, database);
    }

    private static GeoError? CheckRule(TableSpec spec, string column, RegionRule rule, DatabaseSpec database)
    {
        if (rule.Cases.IsDefaultOrEmpty
            || rule.Cases.Sum(one => one.When.IsDefault ? 0 : one.When.Sum(test => test.Among.Length)) > ValuesMax)
        {
            return Error(AsField, "bad-rule", $"a rule must have at least one case and at most {ValuesMax} values");
        }

        for (var i = 0; i < rule.Cases.Length; i++)
        {
            var (region, when) = rule.Cases[i];
            var place = $"{AsField}[{i}]";
            var isLast = i == rule.Cases.Length - 1;
            if (isLast != when.IsDefaultOrEmpty)
            {
                return Error(place, "bad-rule", isLast
                    ? "the last case must have no test, so that every row has a region"
                    : "only the last case can be without a test: the cases after it would never apply");
            }

            if (CheckRegion(region, place, database) is { } unknown)
            {
                return unknown;
            }

            foreach (var test in when.IsDefault ? [] : when)
            {
                if (CheckTest(spec, column, test, place) is { } error)
                {
                    return error;
                }
            }
        }

        return null;
    }

    private static GeoError? CheckTest(TableSpec spec, string column, RegionTest test, string place)
    {
        if (spec.Columns.FirstOrDefault(one => IsNamed(one, test.Column)) is not { } tested)
        {
            return Error(place, "unknown-column", $"the table has no column {DatumText.Quote(test.Column)} to test");
        }

        if (IsNamed(tested, column))
        {
            return Error(place, "bad-rule", $"the region column {column} cannot be computed from itself");
        }

        if (spec.PrimaryKey.Contains(column) && !spec.PrimaryKey.Contains(test.Column))
        {
            return Error(
                place, "region-in-key", $"{column} is part of the key, which never changes: it cannot be computed from {test.Column}");
        }

        if (tested.Type == DatumType.Json || test.Among.IsDefaultOrEmpty
            || test.Among.Any(value => value.Type != tested.Type || (value.NeedsDeclaredType && tested.SqlType is null)))
        {
            return Error(place, "wrong-type", tested.Type == DatumType.Json
                ? $"the column {test.Column} holds JSON, which cannot be compared"
                : $"the column {test.Column} must be compared with at least one value, each of them {DatumText.Expected(tested.Type)}");
        }

        return null;
    }

    private static GeoError? CheckRegion(string region, string field, DatabaseSpec database) => database.Regions.Contains(region)
        ? null
        : Error(
            field, "region-not-in-database",
            $"the region {DatumText.Quote(region)} is not a region of the database; its regions are {string.Join(", ", database.Regions)}");

    private static bool IsSame(TableLocality a, TableLocality b) =>
        RequestIds.Hex(a, StoreCodec.Write) == RequestIds.Hex(b, StoreCodec.Write);

    private const int ValuesMax = 10_000;

    private static bool IsNamed(ColumnSpec column, string name) => string.Equals(column.Name, name, StringComparison.Ordinal);

    private static GeoError Error(string field, string code, string detail) => new(GeoErrorKind.Unprocessable, code, detail, field);
}
