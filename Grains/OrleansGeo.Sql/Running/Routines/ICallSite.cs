using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>The statement that has called code: a DO, or a query or write. It decides how the statements of that code run.</summary>
internal interface ICallSite
{
    SqlServices Sql { get; }

    PartRequest Request { get; }

    CallStack Stack { get; }

    /// <summary>The code runs in pieces of this thread.</summary>
    QueryThread Thread { get; }

    /// <summary>Null if the code uses no rows, and so runs without a transaction.</summary>
    TransactionState? Transaction { get; }

    /// <summary>Null unless the transaction is that of a block.</summary>
    OpenBlock? Block { get; }

    /// <summary>True if the statements of the code are a part of this one, and begin again with it.</summary>
    bool IsOneStatement { get; }

    /// <summary>False if it reads stale rows or the past.</summary>
    bool ReadsPresent => true;

    /// <summary>True if it takes values from sequences itself. It may take those of many rows at once.</summary>
    bool ChangesSequences => false;

    /// <inheritdoc cref="EvaluationContext.IsInAction"/>
    bool IsInAction => false;

    /// <summary>Executes a statement of the code. Call it on the gateway's thread.</summary>
    Task<SqlResult> ExecuteAsync(SqlText text, ScriptPart part);

    /// <summary>Refuses a statement of volatile code that would need the unfinished changes of this one.</summary>
    void CheckBeside(PartPlan plan);

    /// <inheritdoc cref="RequestRun.Obstacle"/>
    GeoError? Obstacle();

    /// <inheritdoc cref="RequestRun.ChargeMemory"/>
    GeoError? ChargeMemory();
}
