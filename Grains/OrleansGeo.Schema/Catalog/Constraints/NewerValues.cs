using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Wire;

namespace OrleansGeo.Schema;

/// <summary>Finds the types and values in a definition that need <see cref="ClusterVersion.Third"/>. Pure.</summary>
internal static class NewerValues
{
    /// <summary>Describes the first such part of a valid table; null if there is none.</summary>
    public static string? FindIn(TableSpec table)
    {
        foreach (var column in table.Columns)
        {
            if (column.Form == ValueForm.Verbatim)
            {
                return $"the column {column.Name} has the type json";
            }

            var type = RowLayout.TypeOf(column).Sql;
            if (type.IsSinceThird || (type.Element ?? type).Kind is TypeKind.Name or TypeKind.Oid)
            {
                return $"the column {column.Name} has the type {column.SqlType}";
            }

            if (TypeRecords.Parse(column.SqlType) is not null)
            {
                return $"the column {column.Name} has an enum or a domain";
            }

            if (column.HasCollation)
            {
                return $"the column {column.Name} has a collation";
            }

            if (column is not { SequenceLimits: null, OwnedSequence: null, SequenceName: null }
                || SequenceObjects.NameIn(column) is not null)
            {
                return $"the column {column.Name} needs a sequence of CREATE SEQUENCE";
            }

            if (!HasOlderDefault(column))
            {
                return $"the column {column.Name} has the default {column.DefaultFunction ?? column.Default.ToString()}";
            }
        }

        if (TableComments.Of(table).Any())
        {
            return "the table has comments";
        }

        if (DescriptorCodec.VersionOf(table) >= (byte)ClusterVersion.Third)
        {
            return "the table has newer properties of SQL, such as an index with an order, an expression or a predicate";
        }

        var checks = table.Checks.Select(check => (Spec: check, CompiledCheck.Bind(check, table).Bound)).ToList();
        if (checks.Find(static check => IsNewer(check.Bound)).Spec is { } found)
        {
            return $"the check {found.Name} uses the type json, a collation, or a newer type or function";
        }

        if (checks.Find(static check => !ReleasedTimeForms.Suffice(check.Spec.Expression, check.Bound)).Spec is { } timed)
        {
            return $"the check {timed.Name} has a date or time in another form than that of ISO 8601";
        }

        return table.Locality is TableLocality.RegionalByRow { As: { } rule } && !ValuesOf(rule).All(IsOlder)
            ? "the rule for the region of a row has NaN, an infinite number or minus zero"
            : null;
    }

    private static IEnumerable<Datum> ValuesOf(RegionRule rule) =>
        rule.Cases.SelectMany(static one => one.When).SelectMany(static test => test.Among);

    private static bool IsNewer(Expression root) => root.Contains(static node =>
        (node.Type.Element ?? node.Type).Kind is TypeKind.Json or TypeKind.Record || node.Type.Collation is not null
        || node.Type.IsSinceThird || (node is Call call && call.Function.Traits.HasFlag(FunctionTraits.SinceThird)));

    // Older nodes read JSON in any form.
    private static bool IsOlder(Datum value) =>
        value.Type == DatumType.Json || (!value.IsNonFiniteNumber && value.WithoutScaledForm().ToString() == value.ToString());

    private static bool HasOlderDefault(ColumnSpec column)
    {
        var type = RowLayout.TypeOf(column);
        var value = column.Default ?? Datum.Null;
        if (column.DefaultFunction is not null)
        {
            var expression = RowDefaults.Bind(column);
            if (IsNewer(expression) || !ReleasedTimeForms.Suffice(column.DefaultFunction, expression))
            {
                return false;
            }

            value = RowDefaults.Evaluate(expression, type, ColumnDefinitions.ExampleInputs);
        }

        return type.Sql.Element is null || value.IsNull
            ? IsOlder(value)
            : Array.TrueForAll(StoredJson.ElementsOf(value.AsJson(), type.Element.Storage), IsOlder);
    }
}
