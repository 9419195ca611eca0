using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Makes the defaults and generated columns of tables in memory from their texts.</summary>
internal static class TextDefaults
{
    public static ColumnDefault Evaluated(string text, SqlType type) =>
        new ColumnDefault.Evaluated(() => TextExpression.Read(text, ExpressionPlace.OfDefault(type)).Bound);

    /// <summary>Returns a generated column that reads the first columns of its table.</summary>
    public static ColumnDefault Computed(string text, IReadOnlyList<SqlColumn> columns) =>
        new ColumnDefault.Computed(() => TextExpression.Read(text, new(PlaceKind.Generated, "t", columns)).Bound);
}
