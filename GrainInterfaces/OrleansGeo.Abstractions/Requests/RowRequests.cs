using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(17, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ReadRow(TableRef Table, ImmutableArray<Datum> Key, ReadBound Bound) : TableRequest<VersionedRow>(Table);

[StoreOperation(18, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ReadRows(TableRef Table, ImmutableArray<ImmutableArray<Datum>> Keys, ReadBound Bound)
    : TableRequest<Listing<VersionedRow?>>(Table)
{
    public override bool IsBulk => Keys.Length > FewRows;
}

[StoreOperation(19, StoreArea.Write, RightLevel.Write)]
internal sealed partial record WriteRow(TableRef Table, RowWrite Write) : TableRequest<WriteResult>(Table);

[StoreOperation(20, StoreArea.Write, RightLevel.Write)]
internal sealed partial record WriteRows(TableRef Table, ImmutableArray<RowWrite> Writes)
    : TableRequest<Listing<GeoResult<WriteResult>>>(Table)
{
    public override bool IsBulk => Writes.Length > FewRows || Writes.Sum(WriteSizes.Of) > FewBytes;
}

[StoreOperation(21, StoreArea.Read, RightLevel.Read)]
internal sealed partial record Scan(TableRef Table, ScanRequest Query, ReadBound Bound) : TableRequest<ScanPage>(Table)
{
    public override bool IsBulk => Query.Limit > FewRows;
}

[StoreOperation(70, StoreArea.Read, RightLevel.Read)]
internal sealed partial record CountRows(TableRef Table, ScanRequest Query, ReadBound Bound) : TableRequest<RowCount>(Table)
{
    public override bool IsBulk => true;
}

[StoreOperation(71, StoreArea.Read, RightLevel.Read)]
internal sealed partial record EstimateRows(TableRef Table, ScanRequest Query) : TableRequest<RowEstimate>(Table);

[StoreOperation(40, StoreArea.Read, RightLevel.Read)]
internal sealed partial record ReadChanges(ChangeRequest Request) : StoreRequest<ChangePage>
{
    public override string Subject => Request.Table is { } table ? TableSubject(new(Request.Database, table)) : Request.Database;

    public override StoreRight Right => new(Operation.Level, Request.Database);

    public override bool IsBulk => true;
}

[StoreOperation(22, StoreArea.Write, RightLevel.Read)]
internal sealed partial record Transact(string Database, TransactionRequest Transaction) : DatabaseRequest<TransactionResult>(Database)
{
    public override StoreRight Right => new(Transaction.Writes.IsEmpty ? RightLevel.Read : RightLevel.Write, Database);

    public override bool IsBulk => Transaction.Reads.Length + Transaction.Conditions.Length + Transaction.Writes.Length > FewRows
        || Transaction.Writes.Sum(static write => WriteSizes.Of(write.Write)) > FewBytes;
}

[StoreOperation(23, StoreArea.Write, RightLevel.Read)]
internal sealed partial record BeginTransaction(string Database, TransactionBegin Begin) : DatabaseRequest<TransactionBegun>(Database)
{
    public override bool IsRepeatable => false;
}

[StoreOperation(24, StoreArea.Write, RightLevel.Read)]
internal sealed partial record StepTransaction(string Database, string Transaction, TransactionStep Step)
    : DatabaseRequest<TransactionAnswer>(Database)
{
    public override StoreRight Right => new(Step is TransactionStep.Write ? RightLevel.Write : RightLevel.Read, Database);

    public override bool Changes => Step is TransactionStep.Commit;

    public override bool IsRepeatable => Step is TransactionStep.Read or TransactionStep.Scan;

    // A commit must not overtake the writes before it.
    public override bool IsBulk =>
        Step is TransactionStep.Read { Rows.Length: > FewRows } or TransactionStep.Scan { Request.Limit: > FewRows };
}

// An explanation names keys and ranges, so it needs the right for all databases.
[StoreOperation(32, StoreArea.Read, RightLevel.Read)]
internal sealed partial record Explain(ExplainRequest Request) : StoreRequest<Explanation>
{
    public override string Subject => Request switch
    {
        ExplainRequest.Read read => TableSubject(read.Table),
        ExplainRequest.Scan scan => TableSubject(scan.Table),
        ExplainRequest.Write write => TableSubject(write.Table),
        ExplainRequest.NewRow insert => TableSubject(insert.Table),
        ExplainRequest.Transact transact => transact.Database,
        _ => "",
    };
}
