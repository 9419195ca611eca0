using System.Text;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>Gives the results of a query other names in its text, so that a simple view stays simple.</summary>
internal static class ResultRenaming
{
    /// <summary>Returns null for a query that does more than select and sort, or whose select list has a star.</summary>
    /// <param name="names">The name that each result has, and the one that it gets.</param>
    public static string? TryRename(string query, List<(string Old, string New)> names)
    {
        if (ViewParser.ParseQuery(query) is not SelectSyntax { IsDistinct: false, DistinctOn: [], GroupBy: [] } select
            || select.Items.Any(static item => item.Expression is StarSyntax or FieldSyntax { Name: null }))
            return null;
        var all = Lexer.Split(query);
        var tokens = new TokenCursor(query, all.FindAll(token => token.Offset > select.Offset));
        var (text, copied) = (new StringBuilder(), 0);
        tokens.Accept("all");
        foreach (var (old, name) in names)
        {
            var alias = SelectParser.ParseItem(tokens).Alias;
            if (old != name)
            {
                var hasAs = all.FindLast(token => token.Offset < alias?.Offset).Is("as");
                Replace(alias?.Offset ?? tokens.TakenEnd, tokens.TakenEnd, $"{(hasAs ? "" : " AS")} {Identifiers.Quote(name)}");
            }
            tokens.Accept(",");
        }

        // In ORDER BY, the name of a result comes before that of a column.
        foreach (var key in select.OrderBy.Select(static one => one.Expression).OfType<ColumnSyntax>().Where(one => one.Qualifier.IsEmpty))
        {
            if (names.FindIndex(one => one.Old == key.Name.Text) is >= 0 and var position)
                Replace(key.Offset, all.Find(token => token.Offset == key.Offset).End, $" {position + 1}");
            else if (names.Exists(one => one.New == key.Name.Text))
                return null;
        }
        return text.Append(query, copied, query.Length - copied).ToString();

        void Replace(int start, int end, string replacement)
        {
            var gap = char.IsLetter(query.ElementAtOrDefault(end)) ? " " : "";
            text.Append(query.AsSpan(copied..start).TrimEnd(' ')).Append(replacement).Append(gap);
            copied = end;
        }
    }
}
