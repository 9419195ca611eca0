using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// A view through which a statement writes. It selects rows of one table, or of another such view. The statement writes that table, and
/// sees its rows as the view shows them.
/// </summary>
internal sealed class WritableView
{
    private static readonly ScalarFunction s_check = new(
        "check_option", [SqlType.Boolean, SqlType.Text], SqlType.Boolean, FunctionTraits.Volatile | FunctionTraits.AcceptsNulls,
        _ => call =>
        {
            if (!call[0].IsTrue)
                throw new SqlException(SqlStates.CheckOptionViolation, $"new row violates check option for view \"{call[1].AsText}\"");
            return call[0];
        });

    private readonly SqlTable _view;
    private readonly SelectSyntax _select;
    private readonly SqlTable _source;
    private readonly WritableView? _inner;
    private readonly Scope _scope;
    private readonly int _offset;

    private WritableView(SqlTable view, SelectSyntax select, SqlTable source, WritableView? inner, Scope scope, int offset)
    {
        (_view, _select, _source, _inner, _scope, _offset) = (view, select, source, inner, scope, offset);
        var input = AsInput([.. source.Columns.Select((column, i) => NamedValue.Of(column, new ColumnRef(i, column.Type)))]);
        Positions = [.. select.Items.Select(item =>
            item.Expression is ColumnSyntax column && input.FindBest(column.Name) is [{ Value: ColumnRef { Column: var position } }]
                ? inner?.Positions[position] ?? position
                : -1)];
    }

    public SqlTable View => _view;

    /// <summary>The table that has the rows, or a view whose triggers write them.</summary>
    public SqlTable Table => _inner?.Table ?? _source;

    /// <summary>For each column of the view, its position in <see cref="Table"/>; -1 if the view computes it.</summary>
    public ImmutableArray<int> Positions { get; }

    /// <summary>Returns null if no statement can write through a view.</summary>
    /// <param name="kind">The change that the statement makes; null to ignore the triggers of other views.</param>
    public static WritableView? TryOpen(SqlTable view, TriggerEvent? kind, Scope scope, int offset) =>
        ViewBinder.Within(scope, offset, own => TryOpenWithin(view, kind, own, offset), view.View);

    /// <summary>Does the same outside of a statement.</summary>
    public static WritableView? TryOpen(SqlTable view, ISqlCatalog? catalog, TriggerEvent? kind = null) =>
        TryOpen(view, kind, Scope.Outermost(new(catalog, [], new() { NeedsOnlyTypes = true })), offset: 0);

    /// <summary>Returns the view through which a statement writes.</summary>
    /// <exception cref="SqlException">The statement cannot write through it.</exception>
    public static WritableView Open(SqlTable view, WriteSyntax write, Scope scope)
    {
        var (name, offset) = (view.LocalName, write.Table.Offset);
        if (write is InsertSyntax { Source: CopyDataSyntax })
            throw new SqlException(SqlStates.WrongObjectType, $"cannot copy to view \"{name}\"", offset);
        if (write is MergeSyntax or InsertSyntax { IsUpsert: true })
            throw SqlException.Unsupported("MERGE or UPSERT into a view", offset);
        if (TryOpen(view, TriggeredViews.KindOf(write), scope, offset) is { } open
            && (write is DeleteSyntax || open.Positions.Any(static one => one >= 0)))
            return open;
        throw new SqlException(
            SqlStates.WrongObjectState,
            $"cannot write through view \"{name}\", because it does more than select rows and columns of one table; "
            + "give it an INSTEAD OF trigger",
            offset);
    }

    /// <summary>Returns the position in the table of a column that gets a value.</summary>
    public int FindColumn(Identifier name) => RequireStored(WriteTarget.FindColumn(_view, name), name.Offset);

    /// <summary>Fails unless an INSERT can give values to the first columns.</summary>
    public void RequireInsertable(int count, int offset)
    {
        if (Enumerable.Range(0, count).Select(column => RequireStored(column, offset)).Distinct().Count() < count)
            throw new SqlException(SqlStates.SyntaxError, "multiple assignments to same column", offset);
    }

    /// <summary>Returns a row of the table as the view shows it.</summary>
    public Relation Show(Relation row)
    {
        var values = Bind(
            row, Clause.Select, scope => _select.Items.Select(one => ExpressionBinder.BindKnown(one.Expression, scope)).ToList());
        return new(row.Name, [.. _view.Columns.Zip(values, NamedValue.Of)])
        {
            Schema = row.Schema is null ? null : _view.Schema,
            Table = _view.LocalName,
        };
    }

    /// <summary>Returns a plan with only those rows of the table that the view has.</summary>
    public PlanNode Filter(PlanNode plan, Relation row)
    {
        plan = _inner?.Filter(plan, row) ?? plan;
        return _select.Where is null ? plan : new FilterNode(plan, ConditionOn(row));
    }

    /// <summary>Returns a plan that fails for a written row which violates a check option.</summary>
    /// <param name="cascades">True if a view above this one has the option CASCADED.</param>
    public PlanNode Check(PlanNode plan, Relation row, bool cascades = false)
    {
        var option = cascades ? CheckOption.Cascaded : _view.View!.CheckOption;
        plan = _inner?.Check(plan, row, option == CheckOption.Cascaded) ?? plan;
        if (option == CheckOption.None || _select.Where is null)
            return plan;
        var name = new Constant(SqlValue.Text(_view.LocalName), SqlType.Text);
        return new FilterNode(plan, new Call(s_check, [ConditionOn(row), name], SqlType.Boolean));
    }

    private static WritableView? TryOpenWithin(SqlTable view, TriggerEvent? kind, Scope own, int offset)
    {
        if (ViewBinder.Parse(view, own) is not SelectSyntax { From: TableSyntax from } select || !KeepsRows(select, own.EnterQuery())
            || TableResolution.TryFind(from, own.Statement.Catalog) is not { } source)
            return null;
        if ((source.View is null ? source : TriggeredViews.TryOpen(source, kind, own, offset)) is { } written)
            return new(view, select, written, inner: null, own, offset);
        return TryOpen(source, kind, own, offset) is { } inner ? new(view, select, source, inner, own, offset) : null;
    }

    private static bool KeepsRows(SelectSyntax select, Scope scope)
    {
        if (select is not { With: null, IsDistinct: false, DistinctOn: [], GroupBy: [], Having: null, Limit: null, Skip: null })
            return false;
        return SelectBinder.Bind(select, scope).Columns.Length == select.Items.Length
            && scope.Level is { Aggregates.Count: 0, WindowCalls.Count: 0, SetFunctions.Count: 0 };
    }

    private int RequireStored(int column, int offset)
    {
        if (Positions[column] < 0)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"cannot write column \"{_view.Columns[column].Name}\" of view \"{_view.LocalName}\", because the view computes it",
                offset);
        }

        return Positions[column];
    }

    private Relation AsInput(ImmutableArray<NamedValue> columns) => FromBinder.Rename(_source.LocalName, columns, _select.From!.Alias);

    private Expression ConditionOn(Relation row) =>
        Bind(row, Clause.Where, scope => ExpressionBinder.BindCondition(_select.Where!, scope, "WHERE"));

    private T Bind<T>(Relation row, Clause clause, Func<Scope, T> bind)
    {
        var source = _inner?.Show(row) ?? row;
        var input = AsInput(source.Columns) with { Table = source.Table, IsStored = source.IsStored, Version = source.Version };
        return ViewBinder.Within(_scope, _offset, own => bind(own with { Relations = [input], Clause = clause }), _view.View);
    }
}
