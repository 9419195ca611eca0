using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(80, StoreArea.Write, RightLevel.Write)]
internal sealed partial record ImportRows(TableRef Table, ImmutableArray<RowWrite> Writes) : TableRequest<ImportedRows>(Table)
{
    public override bool IsBulk => true;
}
