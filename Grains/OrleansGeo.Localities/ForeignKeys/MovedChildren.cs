namespace OrleansGeo.Localities;

/// <summary>
/// Finds the children that have followed their parent already, because the action of another foreign key has changed a common column.
/// Their new values may be those that another parent has given up, and they are not its children. Pure.
/// </summary>
internal static class MovedChildren
{
    /// <summary>Removes such children from a list, and returns their number.</summary>
    /// <param name="children">The rows that have the lost values now.</param>
    /// <param name="key">The foreign key.</param>
    /// <param name="lost">The parents that one step has changed or deleted.</param>
    /// <param name="actions">The effects of all actions so far.</param>
    public static int RemoveFrom(List<FoundChild> children, ForeignKey key, LostParent[] lost, IEnumerable<RowEffect> actions)
    {
        var moves = lost.Where(static parent => parent.Next is not null).Select(MoveOf).ToHashSet();
        var moved = actions
            .Where(effect => effect.Row.Table.Id == key.Child.Id && effect.LossOf(key.Columns) is { Next: not null } change
                && moves.Contains(MoveOf(change)))
            .Select(static effect => RowReferences.NameOf(effect.SuccessorKey.AsSpan())).ToHashSet();
        return moved.Count == 0 ? 0 : children.RemoveAll(child => moved.Contains(RowReferences.NameOf(child.Key.AsSpan())));
    }

    private static (Key From, Key To) MoveOf(LostParent change) =>
        (RowReferences.NameOf(change.Values), RowReferences.NameOf(change.Next));
}
