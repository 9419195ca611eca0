using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds UNION, INTERSECT and EXCEPT, and the union that defines a recursive query.</summary>
internal sealed class SetOperationBinder
{
    private readonly SetOperationSyntax _syntax;
    private readonly Scope _scope;

    // Operands whose union has the types below. They wait, so that a long chain becomes a balanced tree.
    private readonly List<BoundRows> _operands = [];
    private ImmutableArray<SqlType> _types;

    private SetOperationBinder(SetOperationSyntax syntax, Scope scope) => (_syntax, _scope) = (syntax, scope);

    private string Keyword => _syntax.Form.ToString().ToUpperInvariant();

    public static BoundRows Bind(SetOperationSyntax syntax, Scope scope, CommonTable? defined) =>
        new SetOperationBinder(syntax, scope).Bind(syntax.Form == SetForm.Union ? defined : null);

    private static ImmutableArray<SqlType> TypesOf(BoundRows rows) => [.. rows.Columns.Select((_, index) => rows.ValueAt(index).Type)];

    private static SqlType KnownType(SqlType type) => type.Kind == TypeKind.Unknown ? SqlType.Text : type;

    private BoundRows Bind(CommonTable? defined)
    {
        foreach (var (index, written) in _syntax.Operands.Index())
        {
            var syntax = defined is not null && index == _syntax.Operands.Length - 1 ? AllowRecursion(defined) : written;
            var forbidsRecursion = _syntax.Form != SetForm.Union && (_syntax.IsAll || (_syntax.Form == SetForm.Except && index > 0));
            var scope = _scope with { RecursionBarrier = forbidsRecursion ? Keyword : null };
            var operand = QueryBinder.Bind(syntax, scope, use: QueryUse.UntypedRows);
            if (defined is { IsRecursive: true })
                return Recurse(defined, operand, syntax.Offset);
            Add(operand, syntax.Offset);
        }
        return Collapse();
    }

    // Returns the last operand, which may now read the query.
    private QuerySyntax AllowRecursion(CommonTable defined)
    {
        var last = _syntax.Operands[^1];
        if (defined.Traversal is { } traversal)
        {
            last = traversal.Extend(_syntax);
            _operands[0] = traversal.Begin(new(_operands[0].Plan, defined.Rename(_operands[0].Columns)), _scope);
            _types = TypesOf(_operands[0]);
        }

        defined.AllowRecursion([.. _operands[0].Columns.Zip(_types, (column, type) => column with { Type = KnownType(type) })]);
        return last;
    }

    // PostgreSQL finds the types pair by pair from the left. So the operands so far are united before their type changes.
    private void Add(BoundRows operand, int offset)
    {
        var types = _operands.Count == 0 ? TypesOf(operand) : CommonTypes(operand, offset);
        if (_operands.Count > 1 && types.Zip(_types).Any(pair => pair.First.WithoutModifiers != pair.Second.WithoutModifiers))
        {
            var united = Collapse();
            _operands.Clear();
            _operands.Add(united);
        }
        _operands.Add(operand);
        _types = types;
    }

    private ImmutableArray<SqlType> CommonTypes(BoundRows operand, int offset)
    {
        if (operand.Columns.Length != _types.Length)
            throw new SqlException(SqlStates.SyntaxError, $"each {Keyword} query must have the same number of columns", offset);
        var comparesRows = _syntax is not { Form: SetForm.Union, IsAll: true };
        if (comparesRows && _types.Zip(TypesOf(operand)).Any(static pair => RecordShape.AreIncomparable(pair.First, pair.Second)))
            throw new SqlException(SqlStates.DatatypeMismatch, $"{Keyword} cannot compare rows whose fields have different types", offset);
        ImmutableArray<SqlType> types = [.. _types.Zip(TypesOf(operand), (left, right) => Resolver.CommonType([left, right], Keyword))
            .Select((type, index) => type.WithCollation(CommonCollation(operand, index)))
            .Select(type => comparesRows ? CollationRules.RequireDecided(type) : type)];
        if (_operands is [var first])
            DeduceParameters(first, types);

        DeduceParameters(operand, types);
        return types;
    }

    private Collation? CommonCollation(BoundRows operand, int index) =>
        (_operands is [var first] ? first.CollationAt(index) : new(_types[index].Collation, IsExplicit: false))
            .With(operand.CollationAt(index)).Collation;

    // The next operand may use the parameter again, and must find its type.
    private void DeduceParameters(BoundRows rows, ImmutableArray<SqlType> types)
    {
        foreach (var (literal, type) in _scope.Statement.DeducesTypes ? rows.Literals.Zip(types) : [])
        {
            if (literal is Parameter)
                _scope.Resolver.Cast(literal, type, CastContext.Implicit);
        }
    }

    private BoundRows Collapse() => Combine(0, _operands.Count, _syntax.IsAll);

    private BoundRows Combine(int start, int end, bool isAll)
    {
        if (end - start == 1)
            return Convert(_operands[start]);
        var middle = (start + end) / 2;
        var (left, right) = (Combine(start, middle, isAll: true), Combine(middle, end, isAll: true));
        var kind = _syntax.Form switch
        {
            SetForm.Union => SetOperator.Union,
            SetForm.Intersect => SetOperator.Intersect,
            _ => SetOperator.Except,
        };
        var output = AddColumnsLike(left);
        return new(new SetOperationNode(kind, isAll, output, left.Plan, right.Plan), output);
    }

    private BoundRows Recurse(CommonTable defined, BoundRows step, int offset)
    {
        var types = CommonTypes(step, offset);
        foreach (var (index, (own, common)) in _types.Select(KnownType).Zip(types).Index())
        {
            if (own != common && own.HasRecords && common.HasRecords)
                throw SqlException.Unsupported("rows of different types in a recursive query", offset);
            if (own != common && own == common.WithCollation(own.Collation))
            {
                throw new SqlException(
                    SqlStates.CollationMismatch,
                    $"recursive query \"{defined.Name}\" column {index + 1} has another collation in non-recursive term than overall",
                    _syntax.Operands[0].Offset);
            }
            if (own != common)
            {
                throw new SqlException(
                    SqlStates.DatatypeMismatch,
                    $"recursive query \"{defined.Name}\" column {index + 1} has type {own} in non-recursive term but type {common} overall",
                    _syntax.Operands[0].Offset);
            }
        }
        _types = types;
        var anchor = Collapse();
        var output = AddColumnsLike(anchor);
        step = Convert(step);
        step = defined.Traversal?.Continue(step, anchor.Columns, _scope) ?? step;
        return new(new RecursiveUnionNode(defined.Id, output, anchor.Plan, step.Plan, _syntax.IsAll), output);
    }

    private ImmutableArray<PlanColumn> AddColumnsLike(BoundRows rows) =>
        [.. rows.Columns.Select(column => _scope.AddColumn(column.Name, column.Type))];

    private BoundRows Convert(BoundRows rows)
    {
        if (rows.Columns.Select(column => column.Type).SequenceEqual(_types))
            return rows;
        Projection ConvertAt(SqlType type, int index) => rows.Columns[index].Type == type
            ? Projection.Keep(rows.Columns[index])
            : new(_scope.AddColumn(rows.Columns[index].Name, type), _scope.Resolver.Cast(rows.ValueAt(index), type, CastContext.Implicit));
        ImmutableArray<Projection> items = [.. _types.Select(ConvertAt)];
        return new(new ProjectNode(rows.Plan, items), [.. items.Select(item => item.Column)]);
    }
}
