using System.Text;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>An object whose name was cut out of the query of a new view.</summary>
/// <param name="StoredName">The stored name of its record; null for a routine.</param>
/// <param name="Relation">A table or view as the query sees it; null for another object.</param>
internal sealed record NamedObject(string? StoredName, Relation? Relation)
{
    public SqlRoutine? Routine { get; init; }

    /// <summary>The positions of the columns that the query needs.</summary>
    public SortedSet<int> Parts { get; } = [];

    /// <summary>True if a GROUP BY relies on the primary key.</summary>
    public bool NeedsKey { get; set; }
}

/// <summary>
/// Learns from the binder what the query of a new view means, and makes a text that keeps this meaning: stars become lists of columns, and
/// the names of objects are cut out. See docs/adr/0077.
/// </summary>
internal sealed class ViewRecorder(string query)
{
    private readonly List<Token> _tokens = Lexer.Split(query);

    // By the index of the first token that each replaces.
    private readonly SortedDictionary<int, (int Last, string Text, NamedObject? Named)> _edits = [];
    private readonly Dictionary<int, (NamedObject Table, int Position)> _columns = [];

    private Dictionary<int, int> IndexOf => field ??= _tokens.Index().ToDictionary(static one => one.Item.Offset, static one => one.Index);

    /// <summary>Fails if the query of a new view takes fields from a value that is a row of a table. No alias keeps their names.</summary>
    public static void CheckFieldsOf(SqlType row, Scope scope)
    {
        if (scope.Statement.NewView is not null && row.Shape?.Table is not null)
            throw SqlException.Unsupported("taking the fields of a value with the row type of a table in a view");
    }

    public void NoteTable(TableSyntax syntax, SqlTable table, Relation relation, Scope scope)
    {
        if (relation.Schema is { } schema && scope.Relations.Any(one => one.Name == relation.Name && (one.Schema ?? schema) != schema))
            throw SameNames(syntax.Offset);
        var (first, last) = SpanOf(syntax);
        var named = _edits.GetValueOrDefault(first).Named ?? new(table.Name, relation);
        _edits[first] = (last, "", named);
        foreach (var (position, column) in relation.Columns.Index())
            _columns[((ColumnRef)column.Value).Column] = (named, position);
    }

    public void NoteSystemTable(TableSyntax syntax, SystemTable table) =>
        _edits[IndexOf[syntax.Offset]] = (IndexOf[syntax.Name.Offset], $"{table.Schema}.{table.Name}", null);

    /// <summary>Notes the type or the routine whose name begins at an offset.</summary>
    public void NoteObject(int offset, string? storedName, SqlRoutine? routine = null)
    {
        var (first, named) = (IndexOf[offset], new NamedObject(storedName, Relation: null) { Routine = routine });

        // Forms such as trim(… FROM …) are calls too.
        if (routine is not null && _tokens[_tokens[first + 1].Is(".") ? first + 2 : first].Text != routine.Syntax.Name)
            throw SqlException.Unsupported("a call of a function without its name in a view", offset);
        _edits[first] = (_tokens[first + 1].Is(".") ? first + 2 : first, "", named);
    }

    public void NoteColumns(Expression value)
    {
        foreach (var column in value.FindColumns())
        {
            if (_columns.TryGetValue(column.Column, out var origin))
                origin.Table.Parts.Add(origin.Position);
        }
    }

    /// <summary>Notes that the primary key which has a column determines the groups.</summary>
    public void NoteKey(int column) => _columns[column].Table.NeedsKey = true;

    /// <summary>Removes the schema before the table of a column.</summary>
    /// <param name="isNeeded">True if the name of the table alone means another one.</param>
    public void NoteSchema(ImmutableArray<Identifier> qualifier, bool isNeeded)
    {
        if (isNeeded)
            throw SameNames(qualifier[0].Offset);
        _edits[IndexOf[qualifier[0].Offset]] = (IndexOf[qualifier[^1].Offset], Identifiers.Quote(qualifier[^1].Text), null);
    }

    /// <summary>Notes a star that stands for some columns of some relations.</summary>
    public void NoteStar(StarSyntax star, IEnumerable<NamedValue> columns, ImmutableArray<Relation> relations)
    {
        // The columns of subqueries and functions never change.
        if (relations.All(static one => one is { Table: null, ItemOffset: not null }))
            return;
        var first = IndexOf[star.Qualifier.IsEmpty ? star.Offset : star.Qualifier[0].Offset];
        var last = star.Qualifier.IsEmpty ? first : IndexOf[star.Qualifier[^1].Offset] + 2;
        var list = string.Join(", ", columns.Select(NameOf));
        _edits[first] = _tokens[last].Text switch
        {
            "*" => (last, list, null),
            "table" => (last, $"SELECT {list} FROM", null),
            _ => throw SqlException.Unsupported("(table).* in a view, instead of table.*,", star.Offset),
        };

        string NameOf(NamedValue column)
        {
            NoteColumns(column.Value);
            var owner = relations.FirstOrDefault(one => one.Name is not null && one.Columns.Any(own => ReferenceEquals(own, column)));
            return owner is null ? Identifiers.Quote(column.Name) : $"{Identifiers.Quote(owner.Name!)}.{Identifiers.Quote(column.Name)}";
        }
    }

    /// <summary>Returns the text, and the objects with their places in it.</summary>
    public (string Query, List<(int Offset, NamedObject Named)> Names) Finish()
    {
        var (text, names, copied) = (new StringBuilder(), new List<(int, NamedObject)>(), 0);
        foreach (var (first, (last, replacement, named)) in _edits)
        {
            var start = _tokens[first].Offset;
            text.Append(query, copied, start - copied).Append(GapAt(start - 1));
            if (named is not null)
                names.Add((text.Length, named));
            copied = _tokens[last].End;
            text.Append(replacement).Append(GapAt(copied));
        }
        return (text.Append(query, copied, query.Length - copied).ToString(), names);
    }

    private static SqlException SameNames(int offset) =>
        SqlException.Unsupported("a view of two tables with the same name and without aliases", offset);

    // A star or a quoted name needs no space beside it, but its replacement may.
    private string GapAt(int index) =>
        index < 0 || index >= query.Length || char.IsWhiteSpace(query[index]) || "(),.:[]".Contains(query[index]) ? "" : " ";

    // The name with its alias.
    private (int First, int Last) SpanOf(TableSyntax syntax)
    {
        var (first, last) = (IndexOf[syntax.Offset], IndexOf[syntax.Name.Offset]);
        if (_tokens[first - 1].Is("(") && _tokens[first - 2].Is("only"))
            (first, last) = (first - 1, last + 1);
        return (first, syntax.Alias switch
        {
            { Columns: [.., var column] } => IndexOf[column.Offset] + 1,
            { } alias => IndexOf[alias.Name.Offset],
            null => _tokens[last + 1].Is("*") ? last + 1 : last,
        });
    }
}
