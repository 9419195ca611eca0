using OrleansGeo.Rights;
using OrleansGeo.Sql;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(100, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ExecuteSql(string Database, SqlText Sql, ReadBound Bound) : DatabaseRequest<SqlResults>(Database)
{
    /// <summary>Its longest timeout. Other requests have at most a minute, and so has each of its waits.</summary>
    public const int TimeoutMsMax = 12 * 3_600_000;

    public override bool Changes => Sql.MayWrite;

    public override bool IsBulk => true;

    public override bool IsLong => true;
}

/// <summary>A failed statement is part of the answer. The request itself fails only if it was not begun.</summary>
[StoreOperation(101, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ExecuteSqlBatch(string Database, SqlBatch Batch) : DatabaseRequest<SqlBatchAnswer>(Database)
{
    public override bool Changes => true;

    public override bool IsBulk => Batch.Commands.Length > FewRows;

    public override bool IsLong => true;
}

/// <summary>Nodes send it to each other. A failed statement is part of the answer.</summary>
[StoreOperation(103, StoreArea.Read, RightLevel.Read)]
internal sealed partial record StepSqlBlock(string Database, ImmutableArray<SqlText> Statements, SqlStep Step)
    : DatabaseRequest<SqlStepAnswer>(Database)
{
    public override bool Changes => Step.End == SqlStepEnd.Commit;

    public override bool IsRepeatable => false;

    public override bool IsLong => true;
}

/// <summary>A <see cref="StepSqlBlock"/> with the properties of its step that are not encoded.</summary>
[StoreOperation(105, StoreArea.Read, RightLevel.Read)]
internal sealed partial record StepSqlBlockWithReads(
    string Database, ImmutableArray<SqlText> Statements, SqlStep Step, SqlReadSet? GlobalReads, bool MayStream, bool MayPause,
    bool MayOutlastCall, SqlLargeWrite? Large, bool MayRunLong)
    : DatabaseRequest<SqlStepAnswer>(Database)
{
    public override bool Changes => Step.End == SqlStepEnd.Commit;

    public override bool IsRepeatable => false;

    public override bool IsLong => true;
}

[StoreOperation(102, StoreArea.Read, RightLevel.Read)]
internal sealed partial record DescribeSql(string Database, SqlSession Session, string Text, ImmutableArray<int> ParameterTypes)
    : DatabaseRequest<SqlDescription>(Database);

/// <summary>Only the node that has answered with the first piece knows the others.</summary>
[StoreOperation(104, StoreArea.Read, RightLevel.Read)]
internal sealed partial record FetchSqlRows(string Database, ImmutableArray<byte> Stream, bool Ends) : DatabaseRequest<SqlResult>(Database)
{
    public override bool IsRepeatable => false;

    public override bool IsBulk => true;

    public override bool IsLong => true;
}

/// <summary>The secret key is the only protection, as in PostgreSQL.</summary>
[StoreOperation(110, StoreArea.Cluster, RightLevel.Observe)]
internal sealed partial record CancelSql(int Node, long Key) : StoreRequest<SqlCancelAnswer>;
