using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Localities;

/// <summary>
/// One expression in the definition of a table. Its tree has the meaning, and its text is only shown. An expression that was stored before
/// cluster version 4 has no tree; <see cref="TextExpression"/> then reads its text. Pure. See docs/adr/0093.
/// </summary>
/// <param name="Kind">Its place.</param>
/// <param name="Text">Its text; empty for a constant default, whose column shows the value instead.</param>
/// <param name="Tree">Its tree, or null.</param>
/// <param name="Column">The column whose default or generated value it is, or null.</param>
internal sealed record TableExpression(PlaceKind Kind, string Text, ExpressionTree? Tree, ColumnSpec? Column = null)
{
    /// <summary>The default of a column that overrides that of its domain with nothing.</summary>
    public const string NullDefault = "NULL";

    // The inputs of the condition of a trigger begin with one of these.
    private const string Old = "old.";
    private const string New = "new.";

    private SqlType? Target => Column is null ? null : RowLayout.TypeOf(Column).Sql;

    public static TableExpression Of(CheckSpec check) => new(PlaceKind.Check, check.Expression, check.Tree);

    /// <summary>Returns null for a column without an expression. A random UUID and a plain nextval are properties of the column.</summary>
    public static TableExpression? Of(ColumnSpec column) => column switch
    {
        { GeneratedAs: { } text } => new(PlaceKind.Generated, text, column.Tree, column),
        { Tree: { } tree } => new(PlaceKind.Default, column.DefaultFunction ?? "", tree, column),
        { DefaultFunction: { } text and not NullDefault, HasRandomUuid: false } when SequenceObjects.NameIn(column) is null =>
            new(PlaceKind.Default, text, Tree: null, column),
        _ => null,
    };

    /// <summary>Returns the expressions among the parts of an index, and then its predicate.</summary>
    public static List<TableExpression> Of(IndexSpec index)
    {
        var all = index.Columns.Where(IndexSpec.IsExpression).Select(static part => (Kind: PlaceKind.IndexPart, Text: part[1..^1]));
        all = index.Predicate is null ? all : all.Append((PlaceKind.IndexPredicate, index.Predicate));
        return [.. all.Select((one, i) => new TableExpression(one.Kind, one.Text, index.Trees.ElementAtOrDefault(i)))];
    }

    /// <summary>Returns null for a trigger without a tree; see <see cref="TriggerConditions"/>.</summary>
    public static TableExpression? Of(TriggerSpec trigger) =>
        trigger.Tree is { } tree ? new(PlaceKind.Condition, trigger.Condition!, tree) : null;

    /// <summary>Returns the default of a parameter of a function.</summary>
    public static TableExpression OfParameter(ExpressionTree? tree) => new(PlaceKind.Default, Text: "", tree);

    /// <summary>Returns the columns of a table as the binder needs them.</summary>
    public static ImmutableArray<SqlColumn> ColumnsOf(TableSpec table, PlaceKind kind = PlaceKind.Check) =>
        [.. table.Columns.Select(one => new SqlColumn(one.Name, TypeOf(one, kind), IsNullable: true) { IsHidden = one.Hidden })];

    public static ObjectLink LinkOf(TreeLink link) => new((LinkKind)link.Kind, link.Record, link.Part, link.Name)
    {
        Type = link.Type is { } copy ? TypeRecords.Read(copy).Definition : null,
    };

    /// <summary>Returns the stored form of a tree that reads no column.</summary>
    /// <exception cref="SqlException">It has a part that cannot be stored.</exception>
    public static ExpressionTree Encode(Expression bound) => new TableExpression(PlaceKind.Default, "", Tree: null).Encode(bound, null);

    /// <summary>Returns its place in a table. A default needs no table.</summary>
    public ExpressionPlace PlaceIn(TableSpec? table) => Kind == PlaceKind.Default
        ? ExpressionPlace.OfDefault(Target ?? SqlType.Text)
        : new(Kind, table!.Name, ColumnsOf(table, Kind), Target);

    /// <summary>Returns its tree, without the cast to the type of its column. The id of each column is its position.</summary>
    /// <exception cref="SqlException">It does not fit the columns of the table.</exception>
    public Expression Bind(TableSpec? table)
    {
        if (Tree is null)
        {
            return TextExpression.Read(Text, PlaceIn(table)).Bound;
        }

        return ExpressionCodec.DecodeDefinition(Tree.Nodes.AsSpan(), TablesOf(Tree.Inputs, [.. Tree.Links.Select(LinkOf)], table));
    }

    /// <summary>Returns the names of the columns that it reads.</summary>
    /// <inheritdoc cref="Bind" path="/exception"/>
    public ImmutableArray<string> InputsIn(TableSpec table) => Tree?.Inputs ?? TextExpression.Read(Text, PlaceIn(table)).Columns;

    /// <summary>Returns the expression with another meaning. Its text stays if it has that meaning, and is printed otherwise.</summary>
    /// <param name="bound">The meaning.</param>
    /// <param name="table">The table.</param>
    /// <param name="storesTree">False to store the text alone if that is enough, so that nodes of cluster version 3 can read it.</param>
    /// <exception cref="SqlException">It has a part that cannot be stored.</exception>
    public TableExpression With(Expression bound, TableSpec? table, bool storesTree)
    {
        // A node of cluster version 3 refuses the text of such a search.
        storesTree |= bound.Contains(CollationRules.IsCollatedSearch);
        var (tree, place) = (Encode(bound, table), PlaceIn(table));
        var isReadable = tree is { Links.IsEmpty: true, NeedsSql: false } && Kind != PlaceKind.Condition;
        if (isReadable && TextExpression.TryRead(Text, place) is { HasExactNames: true } read && Encode(read.Bound, table) == tree)
        {
            return this with { Text = Text.Trim(), Tree = storesTree ? tree : null };
        }

        var printer = new DefinitionPrinter(place.NameOfColumn, PrintStyle.Plain) { NameOfRow = place.NameOfRow };
        var text = printer.Print(bound);
        var isEnough = !storesTree && isReadable && TextExpression.TryRead(text, place) is { } again && printer.Print(again.Bound) == text;
        return this with { Text = text, Tree = isEnough ? null : tree };
    }

    private static SqlType TypeOf(ColumnSpec column, PlaceKind kind) =>
        kind == PlaceKind.Condition ? RowLayout.TypeOf(column).WithDomain : RowLayout.TypeOf(column).Sql;

    private string InputOf(int id, TableSpec table) =>
        (Kind != PlaceKind.Condition ? "" : id < table.Columns.Length ? Old : New) + table.Columns[id % table.Columns.Length].Name;

    private ColumnRef ColumnOf(string input, TableSpec table)
    {
        var name = Kind == PlaceKind.Condition ? input[Old.Length..] : input;
        var (position, column) = table.Columns.Index().FirstOrDefault(one => one.Item.Name == name);
        if (column is null)
        {
            throw new SqlException(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist");
        }

        return new(InputOf(position, table) == input ? position : table.Columns.Length + position, TypeOf(column, Kind));
    }

    private TreeTables TablesOf(ImmutableArray<string> inputs, List<ObjectLink> links, TableSpec? table) =>
        new([.. inputs.Select(name => ColumnOf(name, table!))], Target, links)
        {
            Rows = () => PlaceIn(table).WholeRows(),
        };

    private ExpressionTree Encode(Expression bound, TableSpec? table)
    {
        ImmutableArray<string> names = [.. bound.NamedColumnIds().Select(id => InputOf(id, table!))];
        var links = new List<ObjectLink>();
        var nodes = ExpressionCodec.EncodeDefinition(bound, TablesOf(names, links, table));
        links.AddRange(bound.OwnCollations().Select(static one => new ObjectLink(LinkKind.Collation, Record: 0, Part: 0, one.Declaration)));

        // A write without SQL has the time and random numbers for a default, but not for a check.
        var needsSql = bound.NeedsSession() || (Kind == PlaceKind.Check && !bound.IsImmutable());
        var stored = links.Select(static one => new TreeLink((int)one.Kind, one.Record, one.Part, one.Name)
        {
            Type = one.Type is { } defined ? TypeRecords.CopyOf(defined.Type) : null,
        });
        return new([.. nodes], names, [.. stored], needsSql);
    }
}
