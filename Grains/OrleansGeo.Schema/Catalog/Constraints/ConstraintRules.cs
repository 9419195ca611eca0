using System.Text;
using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Checks the constraints of a table whose columns are valid. Pure.</summary>
internal static class ConstraintRules
{
    private const string Field = "checks";
    private const int TreeBytesMax = 16 * GeoLimits.ExpressionBytesMax;

    /// <summary>Returns null when the checks of a table are valid, and its declared types fit its key and indexes.</summary>
    /// <param name="table">The table.</param>
    /// <param name="normal">The same table, whose checks have the exact names of their columns.</param>
    public static GeoError? Check(TableSpec table, out TableSpec normal)
    {
        normal = table;
        if ((CheckLimits(table) ?? CheckNames(table) ?? CheckKeys(table) ?? CheckRegionColumn(table) ?? CollationLimits.Check(table)
            ?? IndexRules.CheckExpressions(table) ?? GeneratedColumnRules.Check(table)) is { } invalid)
        {
            return invalid;
        }

        var (checks, region) = (table.Checks.ToArray(), (table.Locality as TableLocality.RegionalByRow)?.Column);
        for (var i = 0; i < checks.Length; i++)
        {
            try
            {
                checks[i] = Checked(checks[i], table, region);
            }
            catch (SqlException error)
            {
                return DefinitionErrors.Of(error.State, "bad-check", $"the check {checks[i].Name} is invalid: {error.Message}", Field);
            }
        }

        normal = table with { Checks = [.. checks] };
        return null;
    }

    /// <summary>Does the same for a changed table, with the checks that are being added.</summary>
    public static GeoError? Check(TableDescriptor table) => Check(WithPending(table), out _);

    /// <summary>Returns the definition of a table with the checks that are being added. They come last.</summary>
    public static TableSpec WithPending(TableDescriptor table) =>
        table.Spec with { Checks = [.. table.Spec.Checks, .. table.PendingChecks.Select(static one => one.Check)] };

    /// <summary>Returns the first check that uses a column, even one that is being added; null if there is none.</summary>
    public static CheckSpec? FindUse(TableDescriptor table, string column) =>
        WithPending(table).Checks.FirstOrDefault(check => Uses(table.Spec, check, column));

    /// <summary>Returns a table without some checks, including those that are being added.</summary>
    public static TableDescriptor Without(TableDescriptor table, Predicate<CheckSpec> isDropped) => table with
    {
        Spec = table.Spec with { Checks = table.Spec.Checks.RemoveAll(isDropped) },
        PendingChecks = table.PendingChecks.RemoveAll(pending => isDropped(pending.Check)),
    };

    /// <summary>Returns a table without the checks that use a column.</summary>
    public static TableDescriptor WithoutUses(TableDescriptor table, string column) =>
        Without(table, check => Uses(table.Spec, check, column));

    private static bool Uses(TableSpec table, CheckSpec check, string column) => TableExpression.Of(check).InputsIn(table).Contains(column);

    private static CheckSpec Checked(CheckSpec check, TableSpec table, string? region)
    {
        // A row may move to another region without a write of its client.
        var bound = BoundCheck.Of(check, table);
        if (bound.Condition.ColumnIds().Any(position => table.Columns[position].Name == region))
        {
            throw SqlException.Unsupported($"a check on the region column {region}");
        }

        if (check.Tree is not { NeedsSql: true })
        {
            _ = new CompiledCheck(bound, table);
        }

        return check.Tree is null ? check.With(TableExpression.Of(check).With(bound.Condition, table, storesTree: false)) : check;
    }

    // The record of a table also keeps earlier versions of it, and all must fit into one row.
    private static GeoError? CheckLimits(TableSpec table) =>
        table.ForeignKeys.Length > GeoLimits.ForeignKeysMax ? DefinitionErrors.Of(
            SqlStates.LimitExceeded,
            "too-many-foreign-keys",
            $"a table can have at most {GeoLimits.ForeignKeysMax} foreign keys",
            ForeignKeyRules.Field)
        : table.Checks.Length > GeoLimits.ChecksMax ? TooMany($"a table can have at most {GeoLimits.ChecksMax} checks")
        : table.Checks.Select(static check => check.Expression).Concat(table.Columns.Select(static column => column.DefaultFunction))
            .Concat(table.Columns.Select(static column => column.GeneratedAs))
            .Concat(table.Indexes.SelectMany(static index => index.Columns.Where(IndexSpec.IsExpression).Append(index.Predicate)))
            .Sum(static text => (long)Encoding.UTF8.GetByteCount(text ?? "")) > GeoLimits.ExpressionBytesMax
            ? TooMany($"the expressions of checks, defaults and indexes of a table can have at most {GeoLimits.ExpressionBytesMax} bytes")
        : TableExpressions.In(table).Sum(static one =>
                (long?)one.Tree?.Nodes.Length + one.Tree?.Links.Sum(static link => link.Type?.Definition.Length ?? link.Name.Length))
            > TreeBytesMax ? TooMany("the expressions of checks, defaults and indexes of the table are too large")
        : null;

    private static GeoError TooMany(string detail) => DefinitionErrors.Of(SqlStates.LimitExceeded, "too-many-checks", detail, Field);

    private static GeoError? CheckNames(TableSpec table)
    {
        if (table.PrimaryKeyName is { Length: > 0 } key && CatalogRules.CheckName(key, "primaryKeyName", NameKind.Member) is { } badKey)
        {
            return badKey;
        }

        var taken = table.Indexes.Where(SqlFields.HasSqlFields).Select(static index => index.Name).Append(table.PrimaryKeyName)
            .ToHashSet(StringComparer.Ordinal);
        var names = table.Checks.Select(static check => (check.Name, "check-exists", Field))
            .Concat(table.ForeignKeys.Select(static one => (one.Name, "foreign-key-exists", ForeignKeyRules.Field)));
        foreach (var (name, code, field) in names)
        {
            if (CatalogRules.CheckName(name, field, NameKind.Member) is { } badName)
            {
                return badName;
            }

            if (!taken.Add(name))
            {
                return new GeoError(GeoErrorKind.AlreadyExists, code, $"{table.Name} already has a constraint {name}", field)
                    .WithState(SqlStates.DuplicateObject);
            }
        }

        return null;
    }

    // Their stored form has neither the order nor the equality of SQL.
    private static GeoError? CheckKeys(TableSpec table)
    {
        string[] keyed = [.. table.PrimaryKey, .. table.Indexes.SelectMany(static index => index.ColumnNames())];
        var column = table.Columns.FirstOrDefault(one =>
            keyed.Contains(one.Name) && RowLayout.TypeOf(one).Sql.Kind is TypeKind.Array or TypeKind.Interval);
        return column is null ? null : DefinitionErrors.Unsupported(
            "wrong-type", $"the column {column.Name} has the type {column.SqlType}, which is not supported in a key or index", column.Name);
    }

    private static GeoError? CheckRegionColumn(TableSpec table) =>
        table.Locality is TableLocality.RegionalByRow { Column: var name } && table.Columns.First(one => one.Name == name) is var column
        && (column.DefaultFunction is not null || !RegionTypes.IsAllowed(column))
            ? DefinitionErrors.Unsupported(
                "wrong-type", $"the region column {name} must be text or an enum, and its default can only be a region", name)
            : null;
}
