using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Bounds the work of binding and the size of its result. A short text can have a large plan: BETWEEN and IN repeat their operand, a star
/// repeats columns, and each query of a WITH can read the one before it.
/// </summary>
internal sealed class BindingBudget
{
    public const int StepsMax = 1_000_000;

    /// <summary>The levels of plan nodes and expressions together, through subqueries and the queries of WITH.</summary>
    public const int HeightMax = 500;

    /// <summary>The columns of one select list or row, as in PostgreSQL.</summary>
    public const int ListLengthMax = 1664;

    /// <summary>The items of one FROM clause, and the queries of one WITH clause.</summary>
    public const int TablesMax = 200;

    // In WITH RECURSIVE, a query can need a later one. So the binder can nest deeper than the text.
    private const int DepthMax = SyntaxLimits.NestingMax + 50;

    // A window runs as several operators, and needs their stack.
    private const int WindowHeight = 4;
    private const int StepsPerNode = 10;
    private const int StepsPerJoinedColumn = 4;
    private const int SearchedItemsPerStep = 16;
    private const int BytesPerStep = 128;

    private readonly Dictionary<int, int> _commonTableHeights = [];
    private long _steps;
    private int _depth;

    public static void CheckListLength(int length, int offset)
    {
        if (length > ListLengthMax)
            throw new SqlException(SqlStates.TooManyColumns, $"a list of columns can have at most {ListLengthMax} entries", offset);
    }

    public static void CheckTables(int count, string clause, int offset)
    {
        if (count > TablesMax)
            throw new SqlException(SqlStates.TooComplex, $"a {clause} clause can have at most {TablesMax} items", offset);
    }

    public void Spend(long steps, int offset)
    {
        Interrupts.Check(steps);
        if ((_steps += steps) > StepsMax)
            throw new SqlException(SqlStates.TooComplex, $"the statement is too complex: it expands to more than {StepsMax} parts", offset);
    }

    /// <summary>Each join carries all columns of the joins below it, so a chain costs the square of its length.</summary>
    public void SpendOnJoin(int columns, int offset) => Spend(StepsPerJoinedColumn * (long)columns, offset);

    /// <summary>Pays for comparing one name or expression with a list of others.</summary>
    public void SpendOnSearch(int items, int offset) => Spend(items / SearchedItemsPerStep, offset);

    public void SpendOnText(int length, int offset) => Spend(2L * length / BytesPerStep, offset);

    public void SpendOnWork(long bytes, int offset) => Spend(bytes / BytesPerStep, offset);

    /// <summary>Counts one level of the binder's recursion, until <see cref="Leave"/>.</summary>
    /// <param name="isLeaf">A constant or column is cheaper than a node that chooses among overloads or builds a plan.</param>
    public void Enter(int offset, bool isLeaf = false)
    {
        Spend(isLeaf ? 1 : StepsPerNode, offset);
        if (++_depth > DepthMax)
            throw TooHigh(offset);
    }

    public void Leave() => _depth--;

    /// <summary>Pays for the whole tree and checks its height. After this, other code can walk it safely.</summary>
    public void Measure(Expression expression, int offset) => HeightOf(expression, HeightMax, offset);

    public void Measure(PlanNode plan, int offset) => HeightOf(plan, HeightMax, offset);

    public void MeasureCommonTable(int id, PlanNode definition, int offset) =>
        _commonTableHeights[id] = HeightOf(definition, HeightMax, offset);

    private static SqlException TooHigh(int offset) => new(SqlStates.TooComplex, "the statement is nested too deeply", offset);

    private int HeightOf(Expression expression, int room, int offset)
    {
        Spend(expression is Constant constant ? 1 + (constant.Value.Bytes / BytesPerStep) : 1, offset);
        if (room == 0)
            throw TooHigh(offset);
        var below = expression is Subquery query ? HeightOf(query.Plan, room - 1, offset) : 0;
        foreach (var child in expression.Children)
            below = Math.Max(below, HeightOf(child, room - 1, offset));
        return below + 1;
    }

    private int HeightOf(PlanNode node, int room, int offset)
    {
        Spend(1, offset);
        var own = node is WindowNode ? WindowHeight : 1;
        var below = node is CteScanNode scan ? _commonTableHeights[scan.Id] : 0;
        if (below + own > room)
            throw TooHigh(offset);
        foreach (var input in node.Inputs)
            below = Math.Max(below, HeightOf(input, room - own, offset));
        foreach (var expression in node.Expressions())
            below = Math.Max(below, HeightOf(expression, room - own, offset));
        return below + own;
    }
}
