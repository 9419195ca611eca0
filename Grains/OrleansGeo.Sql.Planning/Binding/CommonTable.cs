using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A query of a WITH clause. It is bound when it is first needed, because in WITH RECURSIVE one can read a later one.</summary>
internal sealed class CommonTable
{
    private readonly CommonTableSyntax _syntax;
    private readonly List<CommonTable> _finished;
    private Scope? _scope;
    private bool _isStarted;
    private PlanNode? _definition;

    // Those of the non-recursive term while the recursive term is bound, and those of the result afterwards.
    private ImmutableArray<PlanColumn>? _columns;

    private CommonTable(CommonTableSyntax syntax, int id, List<CommonTable> finished)
    {
        (_syntax, Id, _finished) = (syntax, id, finished);
        Traversal = syntax is { Search: null, Cycle: null } ? null : new(syntax);
    }

    public int Id { get; }

    /// <summary>Null without SEARCH and CYCLE.</summary>
    public Traversal? Traversal { get; }

    public string Name => _syntax.Name.Text;

    /// <summary>Whether the definition has referred to itself.</summary>
    public bool IsRecursive { get; private set; }

    /// <summary>Binds a WITH clause, and the query that it is for.</summary>
    public static BoundRows BindWith(WithSyntax with, Scope outer, Func<Scope, BoundRows> bindBody)
    {
        BindingBudget.CheckTables(with.Tables.Length, "WITH", with.Offset);
        var finished = new List<CommonTable>();
        var tables = with.Tables.Select(table => new CommonTable(table, outer.Statement.NextCommonTableId(), finished)).ToImmutableArray();
        var scope = new Scope(outer.Statement, outer, outer.Level) { Clause = outer.Clause, CommonTables = tables };
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (index, table) in tables.Index())
        {
            var name = table._syntax.Name;
            if (!names.Add(name.Text))
                throw new SqlException(SqlStates.DuplicateAlias, $"WITH query name \"{name.Text}\" specified more than once", name.Offset);
            table._scope = scope with { CommonTables = with.IsRecursive ? tables : tables[..index], Defines = table };
        }
        foreach (var table in tables)
            table.Define();
        var body = bindBody(scope);
        var plan = body.Plan;
        foreach (var table in Enumerable.Reverse(finished))
        {
            var writes = table._syntax.Query is WriteSyntax;
            plan = new WithNode(table.Id, table.Name, table._definition!, plan, writes || table._syntax.IsMaterialized == true)
            {
                Writes = writes,
            };
        }

        return body with { Plan = plan };
    }

    /// <summary>Returns a node that reads the visible query with this name, or null if there is none.</summary>
    /// <param name="hiddenCount">The number of its last columns that a star leaves out.</param>
    public static PlanNode? TryRead(Identifier name, Scope scope, out int hiddenCount)
    {
        string? barrier = null;
        hiddenCount = 0;
        foreach (var outer in scope.Outwards())
        {
            scope.Budget.SpendOnSearch(outer.CommonTables.Length, name.Offset);
            if (outer.CommonTables.FirstOrDefault(table => table.Name == name.Text) is { } found)
            {
                hiddenCount = outer.Defines == found ? found.Traversal?.Added.Length ?? 0 : 0;
                return outer.Defines == found ? found.ReadItself(scope, barrier, name.Offset) : found.Read(scope, name.Offset);
            }
            barrier ??= outer.RecursionBarrier;
        }
        return null;
    }

    /// <summary>Lets the last operand of the union read the query itself, with the columns of the operands before it.</summary>
    public void AllowRecursion(ImmutableArray<PlanColumn> columns) => _columns = Rename(columns);

    /// <summary>Gives columns the names that the clause lists.</summary>
    public ImmutableArray<PlanColumn> Rename(ImmutableArray<PlanColumn> columns)
    {
        var names = FromBinder.RenameColumns([.. columns.Select(column => column.Name)], new(_syntax.Name, _syntax.Columns));
        return [.. columns.Zip(names, (column, name) => column with { Name = name })];
    }

    private void Define()
    {
        if (_isStarted)
            return;
        _isStarted = true;
        var query = QueryBinder.Bind(_syntax.Query, _scope!, defined: this);
        if (Traversal is not null && !IsRecursive)
            throw new SqlException(SqlStates.SyntaxError, $"WITH query \"{Name}\" is not recursive", _syntax.Name.Offset);
        _scope!.Budget.MeasureCommonTable(Id, query.Plan, _syntax.Name.Offset);
        (_definition, _columns) = (query.Plan, Rename(query.Columns));
        _finished.Add(this);
    }

    private CteScanNode Read(Scope scope, int offset)
    {
        Define();
        if (_syntax.Query is WriteSyntax { Returning.IsEmpty: true })
            throw new SqlException(SqlStates.FeatureNotSupported, $"WITH query \"{Name}\" does not have a RETURNING clause", offset);
        if (_definition is null)
            throw SqlException.Unsupported("mutual recursion between WITH items", offset);
        return new(Id, Name, CopyColumns(scope));
    }

    private WorkTableNode ReadItself(Scope scope, string? barrier, int offset)
    {
        var mistake = _syntax.Query is not SetOperationSyntax { Form: SetForm.Union } ? "outside of a UNION"
            : _columns is null ? "within its non-recursive term"
            : barrier is not null ? $"within {barrier}"
            : IsRecursive ? "more than once"
            : null;
        if (mistake is not null)
            throw new SqlException(SqlStates.InvalidRecursion, $"the recursive query \"{Name}\" must not appear {mistake}", offset);
        IsRecursive = true;
        var columns = CopyColumns(scope);
        (scope.Level.SelfReferenceOffset, scope.Level.Traversed) = (offset, Traversal?.AddedIn(columns, scope));
        return new(Id, Name, columns);
    }

    private ImmutableArray<PlanColumn> CopyColumns(Scope scope) =>
    [
        .. _columns!.Value.Select(column => scope.Columns.WithSource(
            scope.AddColumn(column.Name, column.Type), _definition is null ? null : scope.Columns.SourceOf(column.Reference))),
    ];
}
