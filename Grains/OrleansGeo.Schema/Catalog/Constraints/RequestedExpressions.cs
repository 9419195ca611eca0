namespace OrleansGeo.Schema;

/// <summary>
/// Binds the checks and defaults that a request of REST or the SDK gives as text, so that no node reads these texts again. Expressions that
/// the table has had before stay as they are. Pure.
/// </summary>
internal static class RequestedExpressions
{
    /// <summary>Returns the writes of a valid change of the catalog, with the trees of its new expressions.</summary>
    public static ImmutableArray<KeyWrite> Bind(SystemView view, ImmutableArray<KeyWrite> writes) =>
        view.Version < ClusterVersion.Fourth ? writes : ImmutableArray.CreateRange(writes, write => Bind(view, write));

    private static KeyWrite Bind(SystemView view, KeyWrite write)
    {
        if (ForeignKeyRecords.NameOf(write.Key) is null || ForeignKeyRecords.TableOf(write) is not { Spec.Kind: RecordKind.Table } table
            || UnfinishedTables.IsName(table.Spec.Name) || SequenceObjects.Is(table.Spec))
        {
            return write;
        }

        var known = view.TableOf(table.Id)?.Info is { } before ? TextsOf(before) : [];
        if (TextsOf(table).IsSubsetOf(known))
        {
            return write;
        }

        var next = table with
        {
            Spec = TableExpressions.Map(table.Spec, Bound),
            PendingChecks =
                [.. table.PendingChecks.Select(one => one with { Check = one.Check.With(Bound(TableExpression.Of(one.Check))) })],
        };
        return write with { Value = SystemRecords.Encode(next) };

        TableExpression Bound(TableExpression one) =>
            one.Tree is not null || known.Contains(one.Text) ? one : one.With(one.Bind(table.Spec), table.Spec, storesTree: true);
    }

    private static HashSet<string> TextsOf(TableDescriptor table) =>
        [.. TableExpressions.In(ConstraintRules.WithPending(table)).Where(static one => one.Tree is null).Select(static one => one.Text)];
}
