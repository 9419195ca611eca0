using OrleansGeo.Schema;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Gives the values, types and trees that contain an enum the new name of one of its labels. Pure.</summary>
/// <param name="to">The enum after the change.</param>
/// <param name="label">The former label.</param>
/// <param name="next">The new label.</param>
internal sealed class RenamedLabel(EnumType to, string label, string next)
{
    /// <summary>True for the enum, an array of it, and a domain on either.</summary>
    public bool IsIn(SqlType? type) => (type?.Element ?? type)?.Enum?.Identity.Oid == to.Identity.Oid;

    public bool IsIn(ColumnSpec column) => IsIn(TypeRecords.In(column));

    /// <summary>Returns the definition of a record with the new label in its columns, its trees and its rule of regions.</summary>
    public TableSpec ApplyTo(TableDescriptor record)
    {
        var spec = record.Spec with
        {
            Columns = [.. record.Spec.Columns.Select(column => IsIn(column) ? ApplyTo(column) : column)],
            Locality = record.Spec.Locality is TableLocality.RegionalByRow { As: { } rule } byRow
                ? byRow with { As = new([.. rule.Cases.Select(one => one with { When = [.. one.When.Select(Follow)] })]) }
                : record.Spec.Locality,
        };
        spec = TableExpressions.Follow(record.Spec, spec, (_, tree) => ApplyTo(tree));
        spec = TriggerConditions.FollowTexts(record, spec, ApplyTo);
        return spec with { Columns = [.. spec.Columns.Select(WithComputedDefault)] };

        RegionTest Follow(RegionTest test) => record.Spec.Columns[record.IndexOf(test.Column)] is var column && IsIn(column)
            ? test with { Among = [.. test.Among.Select(value => ApplyTo(column, value))] }
            : test;
    }

    /// <summary>Returns the expression that converts the values of a column with the enum.</summary>
    public Expression ConversionOf(ColumnSpec column, int position)
    {
        var before = RowLayout.TypeOf(column).Sql;
        var function = new ScalarFunction("relabel", [before], ApplyTo(before), FunctionTraits.None, _ => call => ApplyTo(call[0]));
        return new Call(function, [new ColumnRef(position, before)], ApplyTo(before));
    }

    // A constant such as 'ok'::mood::text also changes in a column of another type.
    private ColumnSpec WithComputedDefault(ColumnSpec column) =>
        column is { Default: not null, Tree: not null } && RowDefaults.Bind(column) is var tree && tree.Contains(node => IsIn(node.Type))
            ? column with { Default = RowDefaults.Evaluate(tree, RowLayout.TypeOf(column), ColumnDefinitions.ExampleInputs) }
            : column;

    private ColumnSpec ApplyTo(ColumnSpec column) =>
        column.WithType(ApplyTo(TypeRecords.In(column)!)) with { Default = column.Default is { } value ? ApplyTo(column, value) : null };

    private Datum ApplyTo(ColumnSpec column, Datum value)
    {
        var type = RowLayout.TypeOf(column);
        return StoredType.Declared(ApplyTo(type.Sql)).Store(ApplyTo(type.ToSql(value, new())));
    }

    private SqlType ApplyTo(SqlType type) => !IsIn(type) ? type
        : TypeCopies.Replace(type, type.Definition is DomainType domain ? TypeCopies.Rebased(domain, ApplyTo, ApplyTo) : to);

    private Expression ApplyTo(Expression tree) => tree
        .RewriteUp(node => node is Constant constant && IsIn(node.Type) ? constant with { Value = ApplyTo(constant.Value) } : node)
        .WithDefinedTypes(ApplyTo);

    private SqlValue ApplyTo(SqlValue value) => value.Reference switch
    {
        SqlValue[] elements => SqlValue.Array(Array.ConvertAll(elements, ApplyTo)),
        string text when text == label => SqlValue.Text(next),
        _ => value,
    };
}
