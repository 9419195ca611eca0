namespace OrleansGeo.Protocol;

/// <summary>
/// Leads from either end of each <see cref="Dependency"/> to the name of the record that declares it. A lookup and a change take
/// logarithmic time. Immutable.
/// </summary>
internal sealed class DependencyIndex
{
    private readonly ImmutableSortedSet<Entry> _entries;

    private DependencyIndex(ImmutableSortedSet<Entry> entries) => _entries = entries;

    public static DependencyIndex Empty { get; } = new(ImmutableSortedSet<Entry>.Empty.WithComparer(Comparer<Entry>.Create(Compare)));

    /// <summary>Returns the index after a name has got another record. Null stands for none.</summary>
    public DependencyIndex Replace(TableDescriptor? before, TableDescriptor? after)
    {
        Entry[] removed = [.. EntriesOf(before)], added = [.. EntriesOf(after)];
        return removed.AsSpan().SequenceEqual(added) ? this : new(_entries.Except(removed).Union(added));
    }

    /// <summary>Returns the stored names of the records that have an object at one end of a dependency.</summary>
    public IEnumerable<string> Find(string database, ObjectId id, bool isDependent)
    {
        // No record has an empty name, so the search ends before the first entry of the object.
        var first = new Entry(database, id, isDependent, Record: "");
        for (var i = ~_entries.IndexOf(first); i < _entries.Count && _entries[i] with { Record = "" } == first; i++)
        {
            yield return _entries[i].Record;
        }
    }

    private static IEnumerable<Entry> EntriesOf(TableDescriptor? record)
    {
        foreach (var dependency in record is null ? [] : Dependency.In(record))
        {
            yield return new(record!.Database, dependency.Dependent, IsDependent: true, record.Spec.Name);
            yield return new(record.Database, dependency.On, IsDependent: false, record.Spec.Name);
        }
    }

    private static int Compare(Entry x, Entry y)
    {
        var order = (x.Id.Id, (int)x.Id.Kind, x.Id.Column, x.IsDependent).CompareTo((y.Id.Id, (int)y.Id.Kind, y.Id.Column, y.IsDependent));
        order = order != 0 ? order : string.CompareOrdinal(x.Id.Name, y.Id.Name);
        order = order != 0 ? order : string.CompareOrdinal(x.Database, y.Database);
        return order != 0 ? order : string.CompareOrdinal(x.Record, y.Record);
    }

    private sealed record Entry(string Database, ObjectId Id, bool IsDependent, string Record);
}
