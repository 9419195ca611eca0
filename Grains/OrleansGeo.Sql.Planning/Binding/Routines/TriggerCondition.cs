using System.Text;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The WHEN of a trigger. It sees the rows OLD and NEW, and no objects of the database but the types of their columns.</summary>
internal static class TriggerCondition
{
    private static readonly Clause s_clause = new("trigger WHEN conditions");

    /// <summary>Binds a condition. The id of an old column is its position, and those of the new ones follow.</summary>
    public static Expression Bind(ExpressionSyntax condition, SqlTable table, EvaluationContext context)
    {
        var scope = Scope.Outermost(new(new ColumnTypes(table), [], context) { Resolver = { IsForStoredExpression = true } });
        var rows = scope with { Relations = [RowOf("old"), RowOf("new")], Clause = s_clause };
        return ExpressionBinder.BindCondition(condition, rows, "WHEN");

        Relation RowOf(string name) =>
            new(name, [.. table.Columns.Select(one => NamedValue.Of(one, scope.AddColumn(one.Name, one.Type).Reference))])
            {
                Table = table.LocalName,
            };
    }

    /// <summary>Returns the text of a condition with another text for each column after <c>old.</c> or <c>new.</c>.</summary>
    public static string ReplaceColumns(string text, Func<Token, string> replace)
    {
        var (tokens, result, copied) = (new TokenCursor(text), new StringBuilder(), 0);
        while (tokens.Current.Kind != TokenKind.End)
        {
            if (tokens.At(")", "."))
                throw SqlException.Unsupported("a field after parentheses in the condition of a trigger");
            if (tokens.Take().Text is not ("old" or "new") || !tokens.Accept(".") || tokens.At("*"))
                continue;
            var column = tokens.Take();
            result.Append(text, copied, column.Offset - copied).Append(replace(column));
            result.Append(column.End < text.Length && char.IsLetter(text[column.End]) ? " " : "");
            copied = column.End;
        }

        return result.Append(text, copied, text.Length - copied).ToString();
    }

    private sealed class ColumnTypes(SqlTable table) : ISqlCatalog
    {
        public SqlTable? FindTable(string name) => null;

        public bool HasSchema(string name) => true;

        public SqlType? FindType(string schema, string name) => TypeResolution.Among(table.Columns.Select(one => one.Type))(schema, name);
    }
}
