using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>
/// Finds the children that have followed their parent already, because the action of another foreign key has changed a common column.
/// Their new values may be those that another parent has given up, and they are not its children. Pure.
/// </summary>
/// <param name="effects">The effects of one enforcement. The list grows with each action, and each effect is read once for a key.</param>
/// <param name="first">The position of the first effect of an action.</param>
internal sealed class MovedChildren(List<RowEffect> effects, int first)
{
    /// <summary>Planted bug: such a child is taken for one of the parent whose values it has now.</summary>
    public const string BugMovesTwice = "foreign-keys.moves-child-twice";

    private readonly Dictionary<(long Child, string Key), Moves> _moves = [];

    /// <summary>Removes such children from a list, and returns their number.</summary>
    /// <param name="children">The rows that have the lost values now.</param>
    /// <param name="key">The foreign key.</param>
    /// <param name="lost">The parents that one step has changed or deleted.</param>
    public int RemoveFrom(List<FoundChild> children, ForeignKey key, LostParent[] lost)
    {
        var known = MovesOf(key);
        var moved = lost.Where(static parent => parent.Next is not null)
            .SelectMany(parent => known.GetValueOrDefault(MoveOf(parent)) ?? []).ToHashSet();
        return moved.Count == 0 || PlantedBug.Is(BugMovesTwice) ? 0
            : children.RemoveAll(child => moved.Contains(RowReferences.NameOf(child.Key.AsSpan())));
    }

    private static (Key From, Key To) MoveOf(LostParent change) =>
        (RowReferences.NameOf(change.Values), RowReferences.NameOf(change.Next));

    private Dictionary<(Key From, Key To), List<Key>> MovesOf(ForeignKey key)
    {
        var (read, children) = _moves.GetValueOrDefault((key.Child.Id, key.Spec.Name)) ?? new(first, []);
        foreach (var effect in effects.Skip(read).Where(effect => effect.Row.Table.Id == key.Child.Id))
        {
            if (effect.LossOf(key.Columns) is { Next: not null } change)
            {
                var move = change with { Values = key.WithoutPadding(change.Values) };
                (CollectionsMarshal.GetValueRefOrAddDefault(children, MoveOf(move), out _) ??= [])
                    .Add(RowReferences.NameOf(effect.SuccessorKey.AsSpan()));
            }
        }

        _moves[(key.Child.Id, key.Spec.Name)] = new(effects.Count, children);
        return children;
    }

    /// <summary>The children by the change of their columns, among the effects before a position.</summary>
    private sealed record Moves(int Read, Dictionary<(Key From, Key To), List<Key>> Children);
}
