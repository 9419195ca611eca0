using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Plans <c>FETCH … WITH TIES</c> as a filter on the rank of the rows.</summary>
internal static class TiedRows
{
    private static readonly ScalarFunction s_lastRank = new(
        "last_rank", [SqlType.BigInt, SqlType.BigInt], SqlType.BigInt, FunctionTraits.AcceptsNulls,
        static _ => LastRank);

    public static PlanNode Limit(PlanNode plan, ImmutableArray<SortKey> order, RowLimit limit, List<Expression> values, Scope scope)
    {
        if (order.IsEmpty)
            throw new SqlException(SqlStates.SyntaxError, "WITH TIES needs ORDER BY");
        var last = new Call(s_lastRank, [limit.Count!, limit.Skip ?? new Constant(default, SqlType.BigInt)], SqlType.BigInt);
        if (plan is LockNode || values.Exists(static value => value.HasEffects()) || last.IsVolatile || last.HasSubquery())
            throw SqlException.Unsupported("WITH TIES with locks, with calls that have effects, or with a subquery or volatile count");
        if (limit.Count is Constant { Value.IsNull: true })
            throw new SqlException(SqlStates.InvalidLimit, "the count of WITH TIES must not be null");
        var rank = scope.AddColumn("rank", SqlType.BigInt);
        var ranked = new WindowNode(plan, [], order, [new(rank, WindowKinds.Of("rank"), [])]);
        PlanNode kept = new SortNode(new FilterNode(ranked, scope.Resolver.Operator("<=", rank.Reference, last)), order);
        kept = limit.Skip is null ? kept : new LimitNode(kept, null, limit.Skip);
        return new ProjectNode(kept, [.. plan.Columns.Select(Projection.Keep)]);
    }

    /// <summary>Tells if an expression is the bound of such a filter. It does not depend on the rows.</summary>
    public static bool IsLastRank(Expression value) => value is Call call && ReferenceEquals(call.Function, s_lastRank);

    private static SqlValue LastRank(Invocation call) => SqlValue.Int64(call[0] switch
    {
        { IsNull: true } => long.MaxValue,
        { AsInt64: < 0 } => throw new SqlException(SqlStates.InvalidLimit, "LIMIT must not be negative"),
        { AsInt64: 0 } => 0,
        var count => long.CreateSaturating((Int128)count.AsInt64 + call[1].AsInt64),
    });
}
