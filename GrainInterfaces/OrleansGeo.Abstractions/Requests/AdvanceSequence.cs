using OrleansGeo.Rights;
using OrleansGeo.Wire;

namespace OrleansGeo.Requests;

[StoreOperation(160, StoreArea.Write, RightLevel.Write)]
internal sealed partial record AdvanceSequence(TableRef Table, string Column, long Past) : TableRequest<AdvancedSequence>(Table);
