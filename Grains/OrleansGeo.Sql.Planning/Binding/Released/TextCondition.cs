using System.Globalization;
using System.Text;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Reads the condition of a trigger that has only its text, because it was stored before cluster version 4. The text has the ids of columns
/// in place of their names, as in <c>new.$3</c>. It can name no objects of the database, except the enums of its table's columns.
/// <b>Its meaning never changes</b>, because nodes of version 3 read the same text.
/// </summary>
internal static class TextCondition
{
    /// <summary>Binds a text.</summary>
    /// <param name="text">The text.</param>
    /// <param name="place">Its place.</param>
    /// <param name="ids">The ids of the columns of that place.</param>
    /// <exception cref="SqlException">It is wrong, or needs a catalog.</exception>
    public static Expression Read(string text, ExpressionPlace place, ImmutableArray<int> ids)
    {
        var (named, copied) = (new StringBuilder(), 0);
        foreach (var token in Lexer.Split(text).Where(static token => token.Kind == TokenKind.Parameter))
        {
            var column = place.Columns[ids.IndexOf(int.Parse(token.Text, CultureInfo.InvariantCulture))];
            named.Append(text, copied, token.Offset - copied).Append(Identifiers.Quote(column.Name));
            copied = token.End;
        }

        var scope = place.ScopeIn(new(new ColumnTypes(place), [], new()) { Resolver = { IsForStoredExpression = true } });
        return ExpressionBinder.BindCondition(SchemaExpressions.Parse($"{named}{text[copied..]}"), scope, "WHEN");
    }

    private sealed class ColumnTypes(ExpressionPlace place) : ISqlCatalog
    {
        public SqlTable? FindTable(string name) => null;

        public bool HasSchema(string name) => true;

        public SqlType? FindType(string schema, string name) => TypeResolution.Among(place.Columns.Select(one => one.Type))(schema, name);
    }
}
