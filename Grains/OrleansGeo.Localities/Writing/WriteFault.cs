namespace OrleansGeo.Localities;

/// <summary>The reason why some writes were not applied. Pure.</summary>
/// <param name="Error">The error.</param>
/// <param name="Refusal">The refused write with its position, as a range can record it; null if no single write is the cause.</param>
internal sealed record WriteFault(GeoError Error, RangeOutcome.Refused? Refusal = null)
{
    /// <summary>Returns the fault of a write that the rows of its table do not allow.</summary>
    public static WriteFault Of(TableDescriptor table, RangeOutcome.Refused refusal) =>
        new(TransactionRefusals.Write(refusal.Position, RowWrites.Refusal(table, refusal)), refusal);

    /// <summary>Returns the refused write among those that were to be applied; null if no single write is the cause.</summary>
    public StepWrite? WriteIn(StepWrite[] writes) => Refusal is null ? null : writes[Refusal.Position];
}
