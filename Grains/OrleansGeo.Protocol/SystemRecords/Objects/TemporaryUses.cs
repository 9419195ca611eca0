using System.Text;

namespace OrleansGeo.Protocol;

/// <summary>
/// Protects temporary objects from changes of the permanent objects that they use. Other sessions do not see a temporary object, so their
/// DDL can neither be refused for it nor update it. Instead it records a checksum of each definition that it relies on, and cannot be used
/// while one of them differs. Pure.
/// </summary>
internal static class TemporaryUses
{
    /// <summary>Returns the uses of permanent objects by a temporary record; none for a permanent record.</summary>
    public static IEnumerable<ObjectUse> Of(TableDescriptor record) => !TemporaryTables.HasId(record.Id) ? [] : ObjectUses.Of(record)
        .Concat(record.Spec.Columns.Select(static one => one.UsedSequence).OfType<long>().Select(static id => new ObjectUse(id)))
        .Where(static use => !TemporaryTables.HasId(use.Record));

    /// <summary>True if a use finds the definition that its record relies on.</summary>
    public static bool Holds(ObjectGraph objects, TableDescriptor record, ObjectUse use) =>
        ChecksumOf(objects, use) is { } checksum && record.UsedDefinitions.Contains(checksum);

    /// <summary>Returns a record that relies on the definitions after a statement of its session. An outdated use stays outdated.</summary>
    public static TableDescriptor Follow(TableDescriptor record, ObjectGraph before, ObjectGraph after)
    {
        var outdated = (before.FindRecord(record.Identity) is { } former ? Of(former).Where(use => !Holds(before, former, use)) : [])
            .Select(static use => (use.Record, use.Part)).ToHashSet();
        var checksums = Of(record).Where(use => !outdated.Contains((use.Record, use.Part))).Select(use => ChecksumOf(after, use));
        return record with { UsedDefinitions = [.. checksums.OfType<long>().Distinct()] };
    }

    // Returns null if the object is gone.
    private static long? ChecksumOf(ObjectGraph objects, ObjectUse use)
    {
        if (objects.FindRecord(use.Record) is not { } used || !ObjectUses.HasPart(used, use.Part))
        {
            return null;
        }

        var part = used.Spec.Kind switch
        {
            RecordKind.Table when use.Part == ObjectUse.PrimaryKey => string.Join(' ', ObjectUses.KeyOf(used)),
            RecordKind.Table when use.Part != ObjectUse.Whole && used.Spec.Columns[used.ColumnIds.IndexOf(use.Part)] is var column =>
                $"{column.Name} {column.Type} {column.SqlType}",
            RecordKind.View when use.Part != ObjectUse.Whole => used.Spec.View!.Columns[use.Part - 1].Name,
            _ => "",
        };
        var checksum = Crc32C.Append(0, Encoding.UTF8.GetBytes($"{use.Record} {use.Part} {used.Spec.Name} {part}"));
        return used.Spec is not { Kind: RecordKind.Type, Columns: [_, var value] } ? checksum
            : Crc32C.Append(checksum, value.DefinedType is { } copy ? copy.Definition.AsSpan() : Encoding.UTF8.GetBytes(value.SqlType!));
    }
}
