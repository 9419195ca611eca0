namespace OrleansGeo.Localities;

/// <summary>
/// Finds the violations that actions would hide. Actions work on sets, and checks follow them all. But in SQL each check has its
/// <see cref="Turn"/>, and a later action does not help it. Elsewhere only the order of the caller's writes counts. Pure.
/// </summary>
/// <param name="transaction">The transaction.</param>
/// <param name="written">The effects of the caller's own writes.</param>
/// <param name="deferred">The modes of the keys; null if none is deferred.</param>
internal sealed class ActionOrder(TransactionState transaction, RowEffect[] written, DeferredChecks? deferred)
{
    // The rows that the current action changes.
    private readonly Dictionary<Key, Turn> _turns = [];
    private Dictionary<(long Table, Key Row), RowEffect>? _written;

    /// <summary>Notes the children of an action. Returns a fault if the caller has given one of them a parent that was gone.</summary>
    public ForeignKeyFault? Begin(ForeignKey key, List<FoundChild> children)
    {
        _turns.Clear();
        var isCheckedNow = deferred?.DefersChildren(key.Child, key.Spec) != true;
        foreach (var (index, child) in children.Index())
        {
            var name = RowReferences.NameOf(child.Key.AsSpan());
            if (isCheckedNow && FindWrite(key, name) is { } write && NamesLostParent(key, write, child.Parent))
            {
                return ForeignKeyFault.NoParent(key, child.Parent.Values, write.Cause);
            }

            if (child.Parent.Turn is { } turn)
            {
                _turns[name] = new(turn.Of(key), index);
            }
        }

        return null;
    }

    /// <summary>
    /// Gives their turns to the effects of the current action. A row that it has given another key counts as new, because the caller may
    /// have written it with parents that are not checked yet.
    /// </summary>
    public RowEffect[] End(RowEffect[] effects) => Array.ConvertAll(effects, effect => effect with
    {
        Predecessor = effect.Before,
        Turn = _turns.GetValueOrDefault(RowReferences.NameOf(effect.Row.Key.AsSpan())),
    });

    /// <summary>Returns a fault if a child was in the way of its parent, and an action has changed it only afterwards.</summary>
    /// <param name="kept">The parents that must have no children.</param>
    /// <param name="effects">All effects.</param>
    public static ForeignKeyFault? FindLateAction(List<(ForeignKey Key, LostParent[] Parents)> kept, List<RowEffect> effects)
    {
        var actions = effects.Where(static effect => effect.Turn?.Cause is not null).ToLookup(static effect => effect.Row.Table.Id);
        var byKey = kept.Where(loss => actions.Contains(loss.Key.Child.Id)).GroupBy(static loss => (loss.Key.Child.Id, loss.Key.Spec.Name));
        foreach (var losses in byKey)
        {
            var key = losses.First().Key;
            var parents = losses.SelectMany(static loss => loss.Parents).ToLookup(static parent => RowReferences.NameOf(parent.Values));
            foreach (var action in actions[key.Child.Id])
            {
                var lost = key.ParentOf(action.Before) is { } values ? parents[RowReferences.NameOf(values)] : [];
                if (lost.FirstOrDefault(one => one.ActionOf(key) is ForeignKeyAction.Restrict or ForeignKeyAction.NoAction
                    && one.Turn!.Of(key).IsBefore(action.Turn!.Cause!)) is { } parent)
                {
                    return ForeignKeyFault.HasChild(key, parent);
                }
            }
        }

        return null;
    }

    private static bool IsCheckedWithoutParent(ForeignKey key, RowEffect write, LostParent parent)
    {
        if (parent.Turn is not { } loss)
        {
            return parent.Cause < write.Cause;
        }

        // The statement's own changes precede all checks.
        var check = new Turn(null, write.Cause).OfOwnKeys();
        return loss.Cause?.IsBefore(check) != false && check.IsBefore(loss.Of(key));
    }

    private bool NamesLostParent(ForeignKey key, RowEffect write, LostParent parent) =>
        write.HasNew(key.Columns) && RowReferences.NameOf(key.ParentOf(write.After)) == RowReferences.NameOf(parent.Values)
        && IsCheckedWithoutParent(key, write, parent) && !parent.IsReplaced(transaction, key);

    private RowEffect? FindWrite(ForeignKey key, Key row)
    {
        _written ??= written.Where(static effect => effect.After is not null)
            .ToDictionary(static effect => (effect.Row.Table.Id, RowReferences.NameOf(effect.Row.Key.AsSpan())));
        return _written.GetValueOrDefault((key.Child.Id, row));
    }
}
