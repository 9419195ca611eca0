using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>The requirements that parent nodes pass to a plan.</summary>
/// <param name="Order">An order that would save a sort.</param>
/// <param name="Rows">The number of the first rows in that order that are needed; infinity for all.</param>
internal readonly record struct Goal(ImmutableArray<SortKey> Order, double Rows)
{
    private const int KeyNodesMax = 256;

    public static Goal None => new([], double.PositiveInfinity);

    public bool IsLimited => double.IsFinite(Rows);

    /// <summary>
    /// Returns the goal for an input. It keeps the first keys, as far as <paramref name="map"/> finds them in that input.
    /// </summary>
    public Goal For(Func<ColumnRef, Expression?> map)
    {
        var keys = Order.Select(key => key.Value.FindColumns().TrueForAll(column => map(column) is not null)
            && key.Value.ReplaceColumns(map) is var found && MayBeIndexed(found) ? key with { Value = found } : null);
        ImmutableArray<SortKey> order = [.. keys.TakeWhile(key => key is not null).OfType<SortKey>()];
        return order.IsEmpty == Order.IsEmpty ? new(order, Rows) : None;
    }

    public Goal For(HashSet<int> columns) => For(column => columns.Contains(column.Column) ? column : null);

    public Goal For(ImmutableArray<Projection> items)
    {
        if (Order.IsEmpty)
        {
            return this;
        }

        var values = items.ToLookup(static item => item.Column.Id, static item => item.Value);
        return For(column => values[column.Column].FirstOrDefault());
    }

    /// <summary>Tells if a limit can end an input that follows this many keys.</summary>
    public bool EndsEarly(int sorted) => IsLimited && (Order.IsEmpty || sorted > 0);

    /// <summary>Returns the number of its first keys that rows in an order follow.</summary>
    public int SortedBy(ImmutableArray<SortKey> order) => Order.Zip(order).TakeWhile(static pair => pair.First == pair.Second).Count();

    public bool Equals(Goal other) => Rows == other.Rows && Order.SequenceEqual(other.Order);

    public override int GetHashCode() => HashCode.Combine(Rows, Order.Length);

    // Each projection may double the size of a key.
    private static bool MayBeIndexed(Expression key) => key is ColumnRef
        || (key.HasAtMostNodes(KeyNodesMax) && key.IsRepeatable() && key.FindColumns().Count > 0);
}

/// <summary>A physical plan, and how far it meets its goal.</summary>
/// <param name="Sorted">The number of the first keys of the goal that the rows follow.</param>
internal readonly record struct Planned(PlanNode Node, int Sorted = 0);
