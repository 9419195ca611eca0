namespace OrleansGeo.Localities;

/// <summary>A write to a table with foreign keys that are still to be enforced. Pure.</summary>
/// <param name="Row">The row.</param>
/// <param name="Before">The columns of its foreign keys before the write, by position; null if there was no row.</param>
/// <param name="Cause">The position of the caller's write that has led to this one.</param>
/// <param name="Replaces">See <see cref="StepWrite.Replaces"/>.</param>
internal sealed record UncheckedWrite(RowLocations Row, Datum[]? Before, int Cause, Key? Replaces = null)
{
    /// <summary>True if the row has a new random key, which no stored row can name.</summary>
    public bool HasRandomKey { get; init; }

    /// <summary>True if the write has given a region to a row that existed before.</summary>
    public bool NamesRegion { get; init; }

    /// <summary>Returns the write of a row that had a stored value, or none.</summary>
    public static UncheckedWrite Of(RowLocations row, FoundValue? before, int cause) =>
        new(row, before is null ? null : RowLayout.Of(row.Table).References.Decode(row.Key, before.Key, before.Value!), cause);

    /// <summary>Adds the writes of a step to those that a transaction still has to check.</summary>
    /// <param name="transaction">The transaction, with the step's writes.</param>
    /// <param name="before">Its writes before the step.</param>
    /// <param name="found">The step's rows as they are stored.</param>
    /// <param name="writes">The writes of the step.</param>
    public static void Note(
        TransactionState transaction, WriteBuffer before, IReadOnlyDictionary<Key, FoundValue> found, StepWrite[] writes)
    {
        for (var position = 0; position < writes.Length; position++)
        {
            var write = writes[position];
            if (!RowLayout.Of(write.Row.Table).References.IsEmpty)
            {
                var old = RowBefore(write.Row, before, found);
                var one = Of(write.Row.Anywhere(), old, write.Cause ?? write.Position ?? position) with
                {
                    Replaces = write.Replaces,
                    HasRandomKey = write.HasRandomKey,
                    NamesRegion = write.Regional?.Home is not null && (write.Write.Kind != WriteKind.Insert || write.Replaces is not null),
                };
                transaction.Writes = transaction.Writes.With(transaction.Writes.Unchecked.Add(one));
            }
        }
    }

    private static FoundValue? RowBefore(RowLocations row, WriteBuffer before, IReadOnlyDictionary<Key, FoundValue> found) => row.Places
        .Select(place => before.Find(place) is { } own ? new(place, HlcTimestamp.Zero, own.Value) : found.GetValueOrDefault(place))
        .FirstOrDefault(static stored => stored?.Value is not null);
}

/// <summary>The effect of some writes on one row, in the columns of foreign keys. A move to another region is no deletion. Pure.</summary>
/// <param name="Row">The row.</param>
/// <param name="Before">The row under this key before the writes; null for none.</param>
/// <param name="After">The row under this key after them; null for none.</param>
/// <param name="Cause">The position of the caller's write that has led to it.</param>
internal sealed record RowEffect(RowLocations Row, Datum[]? Before, Datum[]? After, int Cause)
{
    /// <summary>The row that <see cref="Before"/> has become, under whichever key; null if it was deleted.</summary>
    public Datum[]? Successor { get; init; }

    /// <summary>The key of <see cref="Successor"/>.</summary>
    public ImmutableArray<Datum> SuccessorKey { get; init; } = Row.Key;

    /// <summary>The row that has become <see cref="After"/>, under whichever key; null if that is a new row.</summary>
    public Datum[]? Predecessor { get; init; }

    /// <summary>In SQL, the time at which <see cref="Before"/> was changed; else null.</summary>
    public Turn? Turn { get; init; }

    /// <summary>Returns the effects of the unchecked writes, in the order in which their rows were first written.</summary>
    /// <param name="writes">The writes.</param>
    /// <param name="isStatement">Whether they come from SQL. Elsewhere, a row that is deleted and inserted again counts as changed.</param>
    public static RowEffect[] Of(WriteBuffer writes, bool isStatement)
    {
        var rows = writes.Unchecked.GroupBy(static write => write.Row.Name).Select(same =>
        {
            var (first, after) = (same.First(), Current(writes, same.First().Row));
            var isSameRow = !isStatement || !same.Skip(1).Any();
            return new RowEffect(first.Row, first.Before, after, same.Last().Cause)
            {
                Successor = isSameRow ? after : null,
                Predecessor = isSameRow ? first.Before : null,
                Turn = isStatement ? new(null, first.Cause) : null,
            };
        });
        var effects = new OrderedDictionary<Key, RowEffect>(rows.Select(static effect => KeyValuePair.Create(effect.Row.Name, effect)));

        // Only SQL and actions change keys, and both write each row once.
        foreach (var write in writes.Unchecked.Where(static write => write.Replaces is not null))
        {
            var (from, to) = (write.Replaces!.Value, write.Row.Name);
            effects[from] = effects[from] with { Successor = effects[to].After, SuccessorKey = write.Row.Key };
            effects[to] = effects[to] with { Predecessor = effects[from].Before };
        }

        return [.. effects.Values];
    }

    /// <summary>Returns the values that the row had in some columns, if it has lost them; else null.</summary>
    public LostParent? LossOf(int[] positions) =>
        RowReferences.ValuesOf(Before, positions) is { } values && !AreSame(values, RowReferences.ValuesOf(Successor, positions))
            ? new(values, Successor is null ? null : Array.ConvertAll(positions, position => Successor[position]), Cause) { Turn = Turn }
            : null;

    /// <summary>Does the same for the parent of a key. In SQL, as in PostgreSQL, actions and RESTRICT also follow a new spelling.</summary>
    public LostParent? LossOf(ForeignKey key) => LossOf(key.ParentColumns)
        ?? (Turn is not null && key.Spec is { IsParentDisabled: false, OnUpdate: not ForeignKeyAction.NoAction }
            && RowReferences.ValuesOf(Before, key.ParentColumns) is { } values
            && RowReferences.ValuesOf(Successor, key.ParentColumns) is { } next && !RowReferences.AreSpelledAlike(values, next)
                ? new(values, next, Cause) { Turn = Turn, IsRespelled = true }
                : null);

    /// <summary>True if the row under this key has got other values in some columns, and none of them is null.</summary>
    public bool HasNew(int[] positions) =>
        RowReferences.ValuesOf(After, positions) is { } values && !AreSame(values, RowReferences.ValuesOf(Predecessor, positions));

    /// <summary>Returns the columns of foreign keys in a row that a transaction writes; null if it has deleted the row.</summary>
    public static Datum[]? Current(WriteBuffer writes, RowLocations row)
    {
        foreach (var place in row.Places)
        {
            if (writes.Find(place)?.Value is { } value)
            {
                return RowLayout.Of(row.Table).References.Decode(row.Key, place, value);
            }
        }

        return null;
    }

    private static bool AreSame(Datum[] values, Datum[]? others) =>
        others is not null && RowReferences.NameOf(values) == RowReferences.NameOf(others);
}

/// <summary>The values of referenced columns that a parent has given up.</summary>
/// <param name="Values">The values.</param>
/// <param name="Next">Its new values; null if it was deleted.</param>
/// <param name="Cause">The position of the caller's write that has led to it.</param>
internal sealed record LostParent(Datum[] Values, Datum[]? Next, int Cause)
{
    /// <summary>See <see cref="RowEffect.Turn"/>.</summary>
    public Turn? Turn { get; init; }

    /// <summary>True if its new values are equal to the former ones, as 1.00 is to 1.0.</summary>
    public bool IsRespelled { get; init; }

    /// <summary>Returns the parents among some effects, for each key that has some.</summary>
    public static List<(ForeignKey Key, LostParent[] Parents)> Of(SystemView view, RowEffect[] effects) =>
    [
        .. effects.Where(static effect => effect.Before is not null).GroupBy(static effect => effect.Row.Table.Id)
            .SelectMany(table => ForeignKey.To(view, table.First().Row.Table)
                .Select(key => (key, table.Select(effect => effect.LossOf(key)).OfType<LostParent>().ToArray())))
            .Where(static loss => loss.Item2.Length > 0),
    ];

    public ForeignKeyAction ActionOf(ForeignKey key) =>
        key.Spec.IsParentDisabled ? ForeignKeyAction.NoAction : Next is null ? key.Spec.OnDelete : key.Spec.OnUpdate;

    public bool ChangesChildren(ForeignKey key) => ActionOf(key) is ForeignKeyAction.Cascade or ForeignKeyAction.SetNull;

    /// <summary>True if a parent has these values now. Only the transaction itself can have given them, since they are unique.</summary>
    public bool IsReplaced(TransactionState transaction, ForeignKey key) =>
        IsRespelled || ParentReads.IsWritten(transaction, key.Parent.PlacesOf(Values));

    /// <summary>Call it after the action. A child that was to follow may keep its values, for example if its type rounds them.</summary>
    public bool MustHaveNoChildren(TransactionState transaction, ForeignKey key) => ActionOf(key) switch
    {
        ForeignKeyAction.Restrict => true,
        ForeignKeyAction.SetNull => false,
        ForeignKeyAction.Cascade when Next is null => false,
        _ => !IsReplaced(transaction, key),
    };
}
