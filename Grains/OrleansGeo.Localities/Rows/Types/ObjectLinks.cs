namespace OrleansGeo.Localities;

/// <summary>Changes the ids by which a record refers to other records. Pure.</summary>
internal static class ObjectLinks
{
    /// <summary>Returns a record whose references follow the records that have got other identities.</summary>
    public static TableDescriptor Map(TableDescriptor record, IReadOnlyDictionary<long, long> identities)
    {
        if (!ObjectUses.Of(record).Any(use => identities.ContainsKey(use.Record)))
        {
            return record;
        }

        var spec = record.Spec with
        {
            Uses = MapAll(record.Spec.Uses),
            Indexes = [.. record.Spec.Indexes.Select(index => index with { Functions = MapAll(index.Functions) })],
        };
        if (spec.View is { } view)
        {
            spec = spec with { View = view with { Names = [.. view.Names.Select(name => name with { Record = Next(name.Record) })] } };
        }

        return TableExpressions.Relink(record with { Spec = TypeCopies.Map(spec, Next) }, link => link with { Record = Next(link.Record) });

        long Next(long identity) => identities.GetValueOrDefault(identity, identity);

        ImmutableArray<ObjectUse> MapAll(ImmutableArray<ObjectUse> uses) => [.. uses.Select(use => use with { Record = Next(use.Record) })];
    }
}
