using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Checks secondary indexes. Every error names the invalid index. Pure.</summary>
internal static class IndexRules
{
    /// <summary>Returns null when all indexes of a table are valid.</summary>
    public static GeoError? Check(TableSpec table)
    {
        if (table.Indexes.IsDefaultOrEmpty)
        {
            return null;
        }

        if (table.Indexes.Length > GeoLimits.IndexesMax)
        {
            return Error("indexes", "too-many-indexes", $"a table can have at most {GeoLimits.IndexesMax} indexes");
        }

        for (var i = 0; i < table.Indexes.Length; i++)
        {
            var index = table.Indexes[i];
            var isDuplicate = table.Indexes.Take(i).Any(other => string.Equals(other.Name, index.Name, StringComparison.Ordinal));
            if (Check(table, index, $"indexes[{i}]") is { } error)
            {
                return error;
            }

            if (isDuplicate)
            {
                return Error($"indexes[{i}].name", "duplicate-index", $"there are two indexes named {index.Name}");
            }
        }

        return null;
    }

    /// <summary>Returns null when work on an index of a table can begin.</summary>
    /// <param name="table">The table.</param>
    /// <param name="work">The work.</param>
    /// <param name="position">The position of the index with that name; -1 when there is none.</param>
    public static GeoError? Check(TableDescriptor table, IndexWork work, int position)
    {
        if (work is IndexWork.Add { Index: var added })
        {
            var spec = table.Spec with { Indexes = table.Spec.Indexes.Add(added) };
            var wrong = Check(spec) ?? ConstraintRules.Check(table with { Spec = spec });
            return position >= 0
                ? new(GeoErrorKind.AlreadyExists, "index-exists", $"{table.Spec.Name} already has an index {added.Name}", "name")
                : wrong?.Field is { } field && field.IndexOf("].", StringComparison.Ordinal) is > 0 and var end
                    ? wrong with { Field = field[(end + 2)..] }
                : wrong;
        }

        return position < 0
                ? new(GeoErrorKind.NotFound, "index-not-found", $"{table.Spec.Name} has no index {DatumText.Quote(work.Name)}", "index")
            : work is IndexWork.Verify && table.IndexStates[position].Phase != IndexPhase.Ready
                ? Error("index", "index-not-ready", $"the index {work.Name} is being built or removed: verify it once it is ready")
            : null;
    }

    /// <summary>Returns the properties of SQL of an index as text for the hash of a request; empty for all earlier requests.</summary>
    public static string DescribeProperties(IndexSpec? index) => index is null ? ""
        : (index.HasSqlFields() ? $" as {index.Role}" : "") + (index.NullsNotDistinct ? " nulls not distinct" : "")
            + string.Concat(index.Orders.Select(static order => $" {order.IsDescending} {order.HasNullsFirst}"))
            + (index.Predicate is null ? "" : $" where {index.Predicate}");

    /// <summary>Returns null when the expressions and predicates of the indexes fit the columns of a table, which are valid.</summary>
    public static GeoError? CheckExpressions(TableSpec table)
    {
        var region = (table.Locality as TableLocality.RegionalByRow)?.Column;
        foreach (var index in table.Indexes.Where(static index => index.IsComputed))
        {
            try
            {
                // A row may move to another region without a write of its client.
                var inputs = TableExpression.Of(index).SelectMany(one => one.InputsIn(table)).ToHashSet();
                if (inputs.Contains(region!))
                {
                    throw SqlException.Unsupported($"an expression or predicate on the region column {region}");
                }

                if (!inputs.SetEquals(index.Inputs))
                {
                    throw SqlException.Unsupported("a change of an index expression");
                }

                _ = new IndexExpressions(index, table);
            }
            catch (SqlException error)
            {
                return DefinitionErrors.Of(error.State, "bad-index", $"the index {index.Name} is invalid: {error.Message}", "indexes");
            }
        }

        return null;
    }

    private static GeoError? Check(TableSpec table, IndexSpec index, string field)
    {
        if (index.Role != IndexRole.Index && !(index.Unique && Enum.IsDefined(index.Role)))
        {
            return Error($"{field}.role", "invalid", $"the index {index.Name} must be unique to be a constraint");
        }

        if (CatalogRules.CheckName(index.Name, $"{field}.name", NameKind.Member) is { } badName)
        {
            return badName;
        }

        if (index.Columns.IsDefaultOrEmpty || index.Columns.Length > GeoLimits.KeyColumnsMax)
        {
            return Error($"{field}.columns", "invalid", $"the index {index.Name} must have 1 to {GeoLimits.KeyColumnsMax} columns");
        }

        return CheckColumns(table, index, index.Columns, $"{field}.columns", allowsLower: true)
            ?? CheckColumns(table, index, index.Storing, $"{field}.storing", allowsLower: false)
            ?? (index.Storing.FirstOrDefault(column => IsKeyOf(index, column) || table.PrimaryKey.Contains(column)) is { } held
                ? Error($"{field}.storing", "duplicate-column", $"the index {index.Name} already contains {held}")
                : null);
    }

    private static GeoError? CheckColumns(TableSpec table, IndexSpec index, ImmutableArray<string> columns, string field, bool allowsLower)
    {
        for (var i = 0; i < columns.Length; i++)
        {
            if (columns.IndexOf(columns[i]) != i)
            {
                return Error(field, "duplicate-column", $"the index {index.Name} lists the column {columns[i]} twice");
            }

            // SQL gives an order to each index with an expression.
            if (allowsLower && IndexSpec.IsExpression(columns[i]))
            {
                if (index.Orders.IsEmpty)
                {
                    return Error(field, "bad-index", $"the index {index.Name} has an expression; use CREATE INDEX of SQL");
                }

                continue;
            }

            var name = allowsLower ? IndexSpec.ColumnOf(columns[i]) : columns[i];
            if (table.Columns.FirstOrDefault(column => string.Equals(column.Name, name, StringComparison.Ordinal)) is not { } found)
            {
                return Error(field, "unknown-column", $"the table has no column {DatumText.Quote(name)} for the index {index.Name}");
            }

            if (allowsLower && IndexSpec.IsLower(columns[i]) && found.Type != DatumType.String)
            {
                return Error(field, "wrong-type", $"the index {index.Name} has {columns[i]}, but {name} is not a string column");
            }
        }

        return null;
    }

    private static bool IsKeyOf(IndexSpec index, string column) => index.Columns.Contains(IndexSpec.ElementOf(column));

    private static GeoError Error(string field, string code, string detail) => new(GeoErrorKind.Unprocessable, code, detail, field);
}
