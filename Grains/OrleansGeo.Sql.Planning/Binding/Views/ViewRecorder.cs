using System.Text;
using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>An object whose name was cut out of the query of a new view.</summary>
/// <param name="StoredName">The stored name of its record; null if it has a <see cref="Routine"/> or a <see cref="Written"/> name.</param>
/// <param name="Relation">The columns of a table or view as the query sees them; null for another object.</param>
internal sealed record NamedObject(string? StoredName, Relation? Relation = null, ViewGap Gap = ViewGap.Name)
{
    public SqlRoutine? Routine { get; init; }

    public bool IsType { get; init; }

    /// <summary>The name of a sequence, or that in a literal of regclass.</summary>
    public TableSyntax? Written { get; init; }

    /// <summary>The positions of the columns or fields that the query needs.</summary>
    public SortedSet<int> Parts { get; } = [];

    /// <summary>True if a GROUP BY relies on the primary key.</summary>
    public bool NeedsKey { get; set; }
}

/// <summary>
/// Learns from the binder what the query of a new view means, and makes a text that keeps this meaning: stars become lists of columns, and
/// the names of objects are cut out. Some changes need another pass of the binder; see <see cref="Next"/> and docs/adr/0077.
/// </summary>
/// <param name="query">The text.</param>
/// <param name="namesResults">True to give aliases to the results and the items of FROM that have the names of their functions.</param>
internal sealed class ViewRecorder(string query, bool namesResults)
{
    private const int AliasCharsMax = 12;

    private readonly List<Token> _tokens = Lexer.Split(query);

    // By the index of the first token that each replaces. A piece is a string or a NamedObject.
    private readonly Dictionary<int, (int Last, object[] Pieces)> _edits = [];
    private readonly Dictionary<int, object[]> _suffixes = [];
    private readonly Dictionary<int, (NamedObject Table, int Position)> _columns = [];

    // The items of FROM with the columns of tables, by their offsets.
    private readonly Dictionary<int, NamedObject> _items = [];
    private readonly HashSet<int> _regclasses = [];
    private (int First, int Last, string Text)? _expansion;
    private bool _hasNewAlias;

    public string Query => query;

    public HashSet<Collation> Collations { get; } = [];

    /// <summary>True if the query locks rows or uses a sequence.</summary>
    public bool HasEffects { get; set; }

    /// <summary>The number of names so far that may change, although a result could be named after them.</summary>
    public int ChangingNames { get; private set; }

    // The aliases of the tables that have the name of another table, by their offsets.
    private Dictionary<int, string> Aliases { get; init; } = [];

    private Dictionary<int, int> IndexOf => field ??= _tokens.Index().ToDictionary(static one => one.Item.Offset, static one => one.Index);

    private Dictionary<int, int> IndexOfEnd => field ??= _tokens[..^1].Index().ToDictionary(one => one.Item.End, one => one.Index);

    /// <summary>Returns the recorder for another pass of the binder; null if this pass was the last.</summary>
    public ViewRecorder? Next() => _expansion is var (first, last, text)
        ? new($"{query[.._tokens[first].Offset]} {text} {query[_tokens[last].End..]}", namesResults)
        : _hasNewAlias ? new(query, namesResults) { Aliases = Aliases } : null;

    public void NoteTable(TableSyntax syntax, SqlTable table, Relation relation, Scope scope)
    {
        if (relation.Schema is { } schema && scope.Relations.Any(one => one.Name == relation.Name && (one.Schema ?? schema) != schema))
            RequireAlias(syntax.Offset, relation);
        var (first, last) = SpanOf(syntax);
        var named = _items.GetValueOrDefault(syntax.Offset)
            ?? new(table.Name, relation with { Name = Aliases.GetValueOrDefault(syntax.Offset, relation.Name!) });
        _edits[first] = (last, [_items[syntax.Offset] = named]);
        NoteOrigins(relation.Columns, named);
    }

    public void NoteSystemTable(TableSyntax syntax, SystemTable table) => Replace(syntax, $"{table.Schema}.{table.Name}");

    public void NoteSequence(TableSyntax syntax) => Replace(
        syntax, new NamedObject(StoredName: null) { Written = syntax }, syntax.Alias is null ? $" {Quote(syntax.Name.Text)}" : "");

    public void NoteCollation(TableSyntax name, Collation collation)
    {
        Collations.Add(collation);
        Replace(name, collation.QuotedName);
    }

    /// <summary>Notes the type or the routine whose name begins at an offset.</summary>
    public void NoteObject(int offset, string? storedName, SqlRoutine? routine = null)
    {
        var first = IndexOf[offset];
        var last = _tokens[first + 1].Is(".") ? first + 2 : first;

        // Forms such as trim(… FROM …) are calls too.
        if (routine is not null && _tokens[last].Text != routine.Syntax.Name)
            throw SqlException.Unsupported("a call of a function without its name in a view", offset);
        _edits[first] = (last, [new NamedObject(storedName) { Routine = routine, IsType = routine is null }]);
        ChangingNames += _tokens[last + 1].Is("(") && (routine is null || namesResults) ? 1 : 0;
    }

    /// <summary>Notes the functions of an item of FROM, given the shape of each that returns rows.</summary>
    public void NoteFunctions(FunctionTableSyntax syntax, List<RecordShape?> shapes, Relation relation)
    {
        var callsRoutine = syntax.Functions.Any(one => _edits.ContainsKey(IndexOf[one.Call.Offset]));
        if (!(namesResults && callsRoutine) && !shapes.Exists(static one => one?.Source is not null))
            return;
        var (end, name) = (IndexOfEnd[syntax.End], Quote(relation.Name!));

        // A column definition list after AS has the names of the columns already.
        if (syntax.Functions[0].Columns is [var defined, ..] && defined.Name.Offset > syntax.End)
        {
            _suffixes[end + 1] = syntax.Alias is null ? [$" {name}"] : [];
            return;
        }

        var (list, next) = (new List<object>(), 0);
        foreach (var shape in syntax.HasOrdinality ? shapes.Append(null) : shapes)
        {
            var columns = relation.Columns.Slice(next, shape?.Fields.Length ?? 1);
            var named = shape?.Source is { } table ? new NamedObject(table, new(relation.Name, columns), ViewGap.Fields) : null;
            list.AddRange(next == 0 ? $"{name}(" : ", ", named ?? (object)string.Join(", ", columns.Select(one => Quote(one.Name))));
            next += columns.Length;
            if (named is not null)
                NoteOrigins(columns, _items[syntax.Offset] = named);
        }

        if (syntax.Alias is { } alias)
            _edits[IndexOf[alias.Name.Offset]] = (EndOf(alias), [.. list, ")"]);
        else
            _suffixes[end] = [" AS ", .. list, ")"];
    }

    /// <summary>Notes a field of a row.</summary>
    public void NoteField(RecordShape row, int index, Identifier name)
    {
        if (row.Source is null)
            return;
        _edits[IndexOf[name.Offset]] = (IndexOf[name.Offset], [new NamedObject(row.Source, Gap: ViewGap.Field) { Parts = { index } }]);
        ChangingNames++;
    }

    /// <summary>Notes <c>(row).*</c>, given the offset of its dot. The next pass has each field by itself.</summary>
    public void NoteFields(RecordShape row, int offset)
    {
        if (row.Source is null)
            return;
        var (dot, first) = (IndexOf[offset], StartOfRow(IndexOf[offset] - 1));
        var value = query[_tokens[first].Offset..offset];
        _expansion = (first, dot + 1, string.Join(", ", row.Fields.Select(one => $"{value}.{Quote(one.Name)}")));
    }

    /// <summary>Notes a literal that names a relation.</summary>
    public void NoteRegclass(int offset) => _regclasses.Add(offset);

    /// <summary>Notes the types of all literals, after the query is bound.</summary>
    public void NoteLiterals(LiteralTypes types, ISqlCatalog catalog)
    {
        foreach (var (i, literal) in _tokens.Index().Where(static one => one.Item.Kind == TokenKind.String))
        {
            if (types.At(literal.Offset).Contains(SqlType.RegClass.ToArray()) && ArrayText.Parse(literal.Text) is [_, ..] names)
            {
                var elements = names.Select(static one => $"{(one is null ? "NULL" : Identifiers.QuoteText(one))}::regclass");
                _expansion = (i, i, $"(ARRAY[{string.Join(", ", elements)}])");
            }
            else if ((_regclasses.Contains(literal.Offset) || types.At(literal.Offset).Contains(SqlType.RegClass))
                && literal.Text != "-" && !literal.Text.All(char.IsAsciiDigit)
                && RelationNames.Parse(literal.Text, literal.Offset, catalog.DatabaseName) is var name
                && TableResolution.FindSystem(name, catalog) is null)
            {
                _edits[i] = (i, ["'", new NamedObject(StoredName: null, Gap: ViewGap.Regclass) { Written = name }, "'"]);
            }
        }
    }

    /// <summary>Gives a result its present name as an alias.</summary>
    public void KeepName(SelectItemSyntax item, string name) => _suffixes[IndexOfEnd[item.End]] = [$" AS {Quote(name)}"];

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

    /// <summary>Notes a reference to an item of FROM. It loses its schema, and gets the alias of the item.</summary>
    /// <param name="isHidden">True if the name of the table alone means another one.</param>
    public void NoteQualifier(ImmutableArray<Identifier> qualifier, Relation relation, bool isHidden)
    {
        if (isHidden)
            RequireAlias(OffsetOf(relation) ?? throw SameNames(qualifier[0].Offset), relation);
        if (NameOf(relation) is var name && (qualifier.Length > 1 || name != relation.Name))
            _edits[IndexOf[qualifier[0].Offset]] = (IndexOf[qualifier[^1].Offset], [Quote(name)]);
        ChangingNames += name != relation.Name ? 1 : 0;
    }

    /// <summary>Notes a star that stands for some columns of some relations.</summary>
    public void NoteStar(StarSyntax star, IEnumerable<NamedValue> columns, ImmutableArray<Relation> relations)
    {
        // The columns of subqueries and of most functions never change.
        if (relations.All(one => one is { Table: null, ItemOffset: { } item } && !_items.ContainsKey(item)))
            return;
        var first = IndexOf[star.Qualifier.IsEmpty ? star.Offset : star.Qualifier[0].Offset];
        var last = star.Qualifier.IsEmpty ? first : IndexOf[star.Qualifier[^1].Offset] + 2;

        // The other spellings are (t).* and (t.*).*.
        for (; !star.Qualifier.IsEmpty && _tokens[last - 1].Is(")"); last++)
            first--;
        if (first > 0 && _tokens[first - 1].Is("(") && _tokens[last + 1].Is(")") && _tokens[last + 2].Is(".") && _tokens[last + 3].Is("*"))
            (first, last) = (first - 1, last + 3);
        var list = string.Join(", ", columns.Select(TextOf));
        _edits[first] = (last, [_tokens[last].Is("*") ? list : $"SELECT {list} FROM"]);

        string TextOf(NamedValue column)
        {
            NoteColumns(column.Value);
            var owner = relations.FirstOrDefault(one => one.Name is not null && one.Columns.Any(own => ReferenceEquals(own, column)));
            return owner is null ? Quote(column.Name) : $"{Quote(NameOf(owner))}.{Quote(column.Name)}";
        }
    }

    /// <summary>Returns the text, and the objects with their places in it.</summary>
    public (string Query, List<(int Offset, NamedObject Named)> Names) Finish()
    {
        var (text, names, copied) = (new StringBuilder(), new List<(int, NamedObject)>(), 0);
        for (var i = 0; i < _tokens.Count; i++)
        {
            if (_edits.TryGetValue(i, out var edit))
                Put(_tokens[i].Offset, _tokens[i = edit.Last].End, edit.Pieces);
            if (_suffixes.TryGetValue(i, out var suffix))
                Put(_tokens[i].End, _tokens[i].End, suffix);
        }

        return (text.Append(query, copied, query.Length - copied).ToString(), names);

        void Put(int start, int end, object[] pieces)
        {
            text.Append(query, copied, start - copied).Append(start < end ? GapAt(start - 1) : "");
            foreach (var piece in pieces)
            {
                if (piece is NamedObject named)
                    names.Add((text.Length, named));
                text.Append(piece as string);
            }

            text.Append(GapAt(copied = end));
        }
    }

    private static string Quote(string name) => Identifiers.Quote(name);

    private static SqlException SameNames(int offset) =>
        SqlException.Unsupported("in a view, a sequence or system table without an alias whose name another table has", offset);

    private void Replace(TableSyntax name, params object[] pieces) => _edits[IndexOf[name.Offset]] = (IndexOf[name.Name.Offset], pieces);

    private void NoteOrigins(ImmutableArray<NamedValue> columns, NamedObject table)
    {
        foreach (var (position, column) in columns.Index())
            _columns[((ColumnRef)column.Value).Column] = (table, position);
    }

    // Returns null unless a relation is a table or view under its own name.
    private int? OffsetOf(Relation relation) =>
        relation is { Schema: not null, Columns: [{ Value: ColumnRef first }, ..] } && _columns.TryGetValue(first.Column, out var origin)
            ? _items.First(one => ReferenceEquals(one.Value, origin.Table)).Key
            : null;

    private string NameOf(Relation relation) =>
        Aliases.Count > 0 && OffsetOf(relation) is { } offset ? Aliases.GetValueOrDefault(offset, relation.Name!) : relation.Name!;

    private void RequireAlias(int offset, Relation table)
    {
        var stem = string.Concat(table.Name!.EnumerateRunes().Take(AliasCharsMax));
        _hasNewAlias |= Aliases.TryAdd(offset, Enumerable.Range(1, int.MaxValue).Select(number => $"{stem}_{number}")
            .First(alias => !Aliases.ContainsValue(alias) && !_tokens.Exists(token => token.Text == alias)));
    }

    // A row before a dot is in parentheses, which subscripts and fields may follow.
    private int StartOfRow(int last)
    {
        for (var depth = 0; ; last--)
        {
            depth += _tokens[last].Is(")") || _tokens[last].Is("]") ? 1 : _tokens[last].Is("(") || _tokens[last].Is("[") ? -1 : 0;
            var isName = _tokens[last].Kind is TokenKind.Word or TokenKind.QuotedName;
            if (depth == 0 && (_tokens[last].Is("(") || (isName && !_tokens[last - 1].Is("."))))
                return last;
        }
    }

    // A star or a quoted name needs no space beside it, but its replacement may.
    private string GapAt(int index) =>
        index < 0 || index >= query.Length || char.IsWhiteSpace(query[index]) || "(),.:[]".Contains(query[index]) ? "" : " ";

    private int EndOf(AliasSyntax alias) => alias.Columns is [.., var column] ? IndexOf[column.Offset] + 1 : IndexOf[alias.Name.Offset];

    // The name with its alias.
    private (int First, int Last) SpanOf(TableSyntax syntax)
    {
        var (first, last) = (IndexOf[syntax.Offset], IndexOf[syntax.Name.Offset]);
        if (_tokens[first - 1].Is("(") && _tokens[first - 2].Is("only"))
            (first, last) = (first - 1, last + 1);
        return (first, syntax.Alias is { } alias ? EndOf(alias) : _tokens[last + 1].Is("*") ? last + 1 : last);
    }
}
