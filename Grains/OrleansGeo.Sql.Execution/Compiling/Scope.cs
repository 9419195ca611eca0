using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>The places of the columns that an expression can read: in its row, or else among the outer values of its frame.</summary>
internal sealed class Scope
{
    private readonly Dictionary<int, int> _row = [];

    public Scope(IEnumerable<PlanColumn> row, ImmutableArray<int> outer)
    {
        Outer = outer;
        foreach (var (slot, column) in row.Index())
        {
            _row.TryAdd(column.Id, slot);
        }
    }

    public ImmutableArray<int> Outer { get; }

    /// <summary>Returns the index of a column in the row, or -1.</summary>
    public int SlotOf(int column) => _row.GetValueOrDefault(column, -1);
}
