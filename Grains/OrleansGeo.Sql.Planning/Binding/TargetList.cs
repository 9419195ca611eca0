using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The select list, followed by the further expressions that ORDER BY and DISTINCT ON need.</summary>
internal sealed class TargetList
{
    private readonly List<NamedValue> _items;

    // The first item with each value, among the first _indexed items.
    private readonly Dictionary<Expression, int> _byValue = [];
    private int _indexed;
    private ILookup<string, int>? _byName;

    public TargetList(IEnumerable<NamedValue> items, Scope scope)
    {
        _items = [.. items];
        (Scope, VisibleCount) = (scope, _items.Count);
    }

    public Scope Scope { get; }

    /// <summary>The number of items that are in the result.</summary>
    public int VisibleCount { get; }

    public int Count => _items.Count;

    public IReadOnlyList<NamedValue> Items => _items;

    public static TargetList Bind(ImmutableArray<SelectItemSyntax> items, Scope scope)
    {
        var bound = new List<NamedValue>();
        foreach (var item in items)
        {
            bound.AddRange(BindItem(item, scope with { Clause = Clause.Select }));
            BindingBudget.CheckListLength(bound.Count, item.Expression.Offset);
        }
        return new(bound, scope);
    }

    public static ImmutableArray<NamedValue> BindItem(SelectItemSyntax item, Scope scope)
    {
        if (RowBinder.TryExpand(item.Expression, scope) is { } columns)
            return columns;
        var namesBefore = scope.Statement.NewView?.ChangingNames;
        var value = ExpressionBinder.Bind(item.Expression, scope);
        var name = item.Alias?.Text ?? ResultNames.Of(item.Expression, scope.Statement);
        if (item.Alias is null && name != ResultNames.Unnamed && scope.Statement.NewView?.ChangingNames > namesBefore)
            scope.Statement.NewView.KeepName(item, name);
        return [new(name, value)];
    }

    /// <summary>Returns the index of the item that a key of ORDER BY or DISTINCT ON means. A new expression becomes an item.</summary>
    public int FindOrAdd(ExpressionSyntax key, Clause clause)
    {
        if (FindByNameOrPosition(key, clause) is { } named)
            return MakeKnown(named);
        var value = ExpressionBinder.BindSortValue(key, Scope with { Clause = clause });
        if (FindByValue(value, key.Offset) is { } index)
            return MakeKnown(index);
        _items.Add(new(ResultNames.Unnamed, value));
        BindingBudget.CheckListLength(Count, key.Offset);
        return MakeKnown(Count - 1);
    }

    /// <summary>Binds a key of GROUP BY. Unlike in ORDER BY, a column of FROM wins against the name of an item.</summary>
    /// <returns>The key, and the index of the item if the key is its name or position.</returns>
    public (Expression Value, int? Target) BindGroupKey(ExpressionSyntax key)
    {
        var isInput = key is ColumnSyntax { Qualifier.IsEmpty: true } column && NameResolution.IsLocalColumn(column.Name, Scope);
        if (isInput || FindByNameOrPosition(key, Clause.GroupBy) is not { } index)
            return (Scope.Resolver.Known(ExpressionBinder.BindSortValue(key, Scope with { Clause = Clause.GroupBy })), null);
        var value = _items[MakeKnown(index)].Value;
        Scope.Budget.Measure(value, key.Offset);
        if (Scope.Columns.Find(value, Scope.Level, ColumnRole.Aggregate) is { } aggregate)
            throw AggregateBinder.NotAllowed(Clause.GroupBy, Scope.Columns.OffsetOf(aggregate));
        if (Scope.Columns.Find(value, Scope.Level, ColumnRole.Window) is { } window)
            throw WindowBinder.NotAllowed(Clause.GroupBy, Scope.Columns.OffsetOf(window));
        return (value, index);
    }

    /// <summary>Prepares an item that is a key: it gets the type text if it is a literal without a type.</summary>
    public int MakeKnown(int index)
    {
        var known = Scope.Resolver.Known(CollationRules.RequireDecided(_items[index].Value));
        if (!ReferenceEquals(known, _items[index].Value))
        {
            _items[index] = _items[index] with { Value = known };
            if (index < _indexed)
                _byValue.TryAdd(CollationRules.ForSorting(known), index);
        }
        return index;
    }

    /// <summary>Returns the index of the first item with a value, or null.</summary>
    public int? FindByValue(Expression value, int offset)
    {
        // The hash of an expression costs its size, so each is measured first.
        for (; _indexed < Count; _indexed++)
        {
            Scope.Budget.Measure(_items[_indexed].Value, offset);
            _byValue.TryAdd(CollationRules.ForSorting(_items[_indexed].Value), _indexed);
        }
        Scope.Budget.Measure(value, offset);
        return _byValue.TryGetValue(value, out var index) ? index : null;
    }

    private int? FindByNameOrPosition(ExpressionSyntax key, Clause clause)
    {
        if (key is LiteralSyntax literal)
        {
            if (literal.Kind != LiteralKind.Number || !int.TryParse(literal.Text, provider: null, out var position))
                throw new SqlException(SqlStates.SyntaxError, $"non-integer constant in {clause.Name}", key.Offset);
            if (position < 1 || position > VisibleCount)
            {
                throw new SqlException(
                    SqlStates.InvalidColumnReference, $"{clause.Name} position {position} is not in select list", key.Offset);
            }

            return position - 1;
        }
        if (key is not ColumnSyntax { Qualifier.IsEmpty: true, Name: var name })
            return null;
        var exact = FindByName(name, StringComparison.Ordinal, clause);
        return exact is not null || name.IsQuoted || NameResolution.IsColumn(name, Scope)
            ? exact
            : FindByName(name, StringComparison.OrdinalIgnoreCase, clause);
    }

    private int? FindByName(Identifier name, StringComparison comparison, Clause clause)
    {
        int? found = null;
        _byName ??= Enumerable.Range(0, VisibleCount).ToLookup(index => _items[index].Name, StringComparer.OrdinalIgnoreCase);
        foreach (var index in _byName[name.Text].Where(index => name.Text.Equals(_items[index].Name, comparison)))
        {
            found ??= index;
            Scope.Budget.Measure(_items[index].Value, name.Offset);
            if (_items[found.Value].Value != _items[index].Value)
                throw new SqlException(SqlStates.AmbiguousColumn, $"{clause.Name} \"{name.Text}\" is ambiguous", name.Offset);
        }
        return found;
    }
}
