using System.Text;
using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Puts the present names of objects into the stored query of a view. Aliases give its tables and columns the names that the query knows,
/// and keep newer columns from taking one of its names. Pure. See docs/adr/0077.
/// </summary>
/// <param name="view">The definition.</param>
/// <param name="find">Returns the record with an identity, or null.</param>
internal sealed class ViewTexts(ViewSpec view, Func<long, TableDescriptor?> find)
{
    /// <summary>Tells whether a table or view needs no schema before its name.</summary>
    public Func<TableDescriptor, bool> IsOnPath { get; init; } = static _ => false;

    // The keywords and names of the query. A name without quotes finds a column in any case.
    private HashSet<string> Words => field ??= Lexer.Split(view.Query)
        .Where(static token => token.Kind is TokenKind.Word or TokenKind.QuotedName).Select(static token => token.Text)
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the columns of a table or view that an alias can name.</summary>
    public static IEnumerable<ColumnAlias> VisibleColumnsOf(TableDescriptor record) => record.Spec.View is { } other
        ? other.Columns.Select(static (column, i) => new ColumnAlias(i + 1, column.Name))
        : record.Spec.Columns.Zip(record.ColumnIds).Where(static one => !one.First.Hidden)
            .Select(static one => new ColumnAlias(one.Second, one.First.Name));

    /// <summary>Returns the view for the binder.</summary>
    /// <inheritdoc cref="Query" path="/exception"/>
    public SqlTable Describe(string name) =>
        new(name, [.. view.Columns.Select(static column => new SqlColumn(column.Name, SqlType.Unknown, IsNullable: true))], [], [])
        {
            View = new(Query(), Enum.Parse<CheckOption>(view.CheckOption.ToString())),
        };

    /// <summary>Returns the query, whose results have the names <see cref="ViewColumn.NameInQuery"/>.</summary>
    /// <exception cref="SqlException">An object is gone, which only an earlier definition can need.</exception>
    public string Query()
    {
        var (text, copied) = (new StringBuilder(), 0);
        foreach (var name in view.Names)
        {
            var record = find(name.Record)
                ?? throw new SqlException(SqlStates.UndefinedTable, "a view needs an object that does not exist any more");
            text.Append(view.Query, copied, name.Offset - copied).Append(NameOf(record)).Append(AliasOf(name, record));
            copied = name.Offset;
        }

        return text.Append(view.Query, copied, view.Query.Length - copied).ToString();
    }

    /// <summary>Returns a query whose results have the names of the view, so that it defines the view without a list of columns.</summary>
    public string Definition()
    {
        var query = Query();
        if (view.Columns.All(static column => column.Name == column.NameInQuery))
        {
            return query;
        }

        var names = view.Columns.Select(static column => Identifiers.Quote(column.Name)).ToArray();
        return ResultRenaming.TryRename(query, [.. view.Columns.Select(static column => (column.NameInQuery, column.Name))])
            ?? $"SELECT * FROM ({query}) AS query({string.Join(", ", names)})";
    }

    // A query of a WITH clause could hide a name without a schema.
    private string NameOf(TableDescriptor record)
    {
        var schema = QualifiedNames.SchemaOf(record.Spec.Name);
        var name = StoredRoutines.In(record.Spec) is [var routine, ..] ? routine.Syntax.Name : QualifiedNames.LocalOf(record.Spec.Name);
        return IsOnPath(record) && !Words.Contains("with") ? Identifiers.Quote(name)
            : $"{Identifiers.Quote(schema)}.{Identifiers.Quote(name)}";
    }

    private string AliasOf(ViewName name, TableDescriptor record)
    {
        if (name.Alias is null)
        {
            return "";
        }

        var known = name.Columns.ToDictionary(static one => one.Id, static one => one.Name);
        var columns = VisibleColumnsOf(record)
            .Select(one => (one.Name, Alias: known.GetValueOrDefault(one.Id) ?? AliasOfNewer(one, name))).ToList();
        var listed = columns.Take(columns.FindLastIndex(static one => one.Name != one.Alias) + 1)
            .Select(static one => Identifiers.Quote(one.Alias)).ToList();
        if (listed.Count > 0)
        {
            return $" {Identifiers.Quote(name.Alias)}({string.Join(", ", listed)})";
        }

        return name.Alias == QualifiedNames.LocalOf(record.Spec.Name) ? "" : $" {Identifiers.Quote(name.Alias)}";
    }

    // A natural join must not find the column on both sides.
    private string AliasOfNewer(ColumnAlias column, ViewName name)
    {
        var place = Words.Contains("natural") ? $"{name.Offset}_" : "";
        return place.Length == 0 && !Words.Contains(column.Name) ? column.Name
            : DefinitionNames.Numbered(number => $"added{number}_{place}{column.Id}", Words.Contains);
    }
}
