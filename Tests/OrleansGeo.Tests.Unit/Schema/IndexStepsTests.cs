using OrleansGeo.Protocol;
using OrleansGeo.Schema;

namespace OrleansGeo.Tests.Unit.Schema;

/// <summary>The phases of adding and dropping an index, according to the records.</summary>
public sealed class IndexStepsTests
{
    private static readonly IndexSpec s_index = new("by-n", ["n"]);
    private static readonly TableDescriptor s_table = new(
        7, "app", new("items", [new("id", DatumType.String, false), new("n", DatumType.Int64)], ["id"], new TableLocality.Regional()),
        [1, 2], 4, "east", SurvivalGoal.Zone);

    [Fact]
    public void An_index_passes_through_adjacent_phases_with_a_schema_version_each()
    {
        var (table, task) = (IndexSteps.Added(s_table, s_index, 9), new IndexJobState(new IndexWork.Add(s_index), 9, true));
        var seen = new List<IndexStep>();
        for (var turn = 0; turn < 2; turn++)
        {
            while (IndexSteps.PositionOf(table, 9) is >= 0 and var position)
            {
                Assert.Equal(table.SchemaVersion, table.MinSchemaVersion);
                var state = table.IndexStates[position];
                var step = IndexSteps.Next(state.Phase, task);
                seen.Add(step);
                if (step == IndexStep.End)
                {
                    break;
                }

                table = step == IndexStep.Clear ? IndexSteps.Removed(table, 9) : IndexSteps.Set(table, state with
                {
                    Phase = step switch
                    {
                        IndexStep.Maintain => IndexPhase.Filling,
                        IndexStep.Fill => IndexPhase.Ready,
                        _ => IndexPhase.Leaving,
                    },
                });
            }

            task = task with { IsWanted = false };
        }

        Assert.Equal(
            [IndexStep.Maintain, IndexStep.Fill, IndexStep.End, IndexStep.Maintain, IndexStep.Leave, IndexStep.Clear], seen);
        Assert.Equal((s_table.Spec.Indexes.Length, s_table.SchemaVersion + 6), (table.Spec.Indexes.Length, table.SchemaVersion));
    }

    [Fact]
    public void Records_keep_the_progress_of_an_index()
    {
        var table = IndexSteps.Set(IndexSteps.Added(s_table, s_index, 9), new(9, IndexPhase.Ready) { ReadableFrom = new(77) });
        var read = SystemRecords.DecodeTable(SystemRecords.Encode(table), new(1)).Info;
        Assert.Equal((table.MinSchemaVersion, table.IndexStates[0]), (read.MinSchemaVersion, read.IndexStates[0]));

        var operation = new OperationRecord("a", "app", "items", OperationState.Running, new(5), null);
        var task = new IndexJobState(new IndexWork.Add(s_index), 9, true)
        {
            Next = new([1, 2]),
            Examined = 12,
            At = new(8),
            Failure = "why",
        };
        task = task.With(new(IndexFault.Duplicate, [Datum.FromString("a")], [Datum.FromString("b")]));
        var kept = OperationRecord.Decode((operation with { Index = task }).Encode(), new(1)).Index!;
        Assert.Equal((task.Next, 12, task.At, "why", 1), (kept.Next, kept.Examined, kept.At, kept.Failure, kept.Faults));
        Assert.Equal("b", Assert.Single(kept.Findings).Other[0].AsString());
    }

    [Fact]
    public void Cancelling_an_operation_reverses_it()
    {
        var adding = new OperationRecord("a", "app", "items", OperationState.Running, new(5), null)
        {
            Index = new(new IndexWork.Add(s_index), 9, true) { Next = new([1]) },
        };
        var cancelled = IndexJobState.SetWanted(adding, isWanted: false);
        Assert.Equal((OperationState.Cancelling, null), (cancelled.State, cancelled.Index!.Next));
        Assert.Equal(OperationState.Running, IndexJobState.SetWanted(cancelled, isWanted: true).State);
    }
}
