namespace OrleansGeo.Protocol;

/// <summary>
/// The objects of one database in a snapshot of the catalog, and their dependencies. A lookup reads only the records that it returns, in
/// the order of their ids. Dropped tables and sequences are not part of it. Pure. See docs/adr/0056.
/// </summary>
/// <param name="index">The index of the snapshot.</param>
/// <param name="database">The database.</param>
/// <param name="recordOf">Returns the record with a stored name.</param>
internal sealed class ObjectGraph(DependencyIndex index, string database, Func<string, TableDescriptor> recordOf)
{
    public static ObjectGraph Of(SystemView view, string database) =>
        new(view.Dependencies, database, name => view.Tables[(database, name)].Info);

    /// <summary>Returns the dependencies of other objects on one.</summary>
    public IEnumerable<Dependency> DependentsOf(ObjectId id) => Declared(id, isDependent: false).Where(one => one.On == id);

    /// <summary>Returns the dependencies of a sequence on the columns that own it. Two serial columns can have one name of it.</summary>
    public IEnumerable<Dependency> OwnersOf(ObjectId sequence) => NeedsOf(sequence).Where(static one => one.On.Kind == ObjectKind.Column);

    /// <summary>Returns the tables that have an index with a stored name. REST and the SDK can create several.</summary>
    public IEnumerable<TableDescriptor> TablesOfIndex(string name) => NeedsOf(ObjectId.OfIndex(name)).Select(static one => one.Record);

    /// <summary>Returns a sequence of CREATE SEQUENCE; null if the database does not have it, and for no id.</summary>
    public TableDescriptor? FindSequence(long? id) => id is null ? null
        : NeedsOf(ObjectId.OfSequence(id.Value)).FirstOrDefault(static one => one.On.Kind == ObjectKind.Schema)?.Record;

    /// <summary>Returns the sequences of CREATE SEQUENCE that some columns own.</summary>
    public IEnumerable<TableDescriptor> OwnedBy(IEnumerable<ColumnSpec> columns) =>
        columns.SelectMany(static column => column.OwnedSequences).Select(id => FindSequence(id)).OfType<TableDescriptor>();

    /// <summary>Returns the record with an identity; null if the database does not have it.</summary>
    public TableDescriptor? FindRecord(long identity) =>
        index.Find(database, ObjectId.OfRecord(identity), isDependent: true).Select(recordOf).FirstOrDefault();

    /// <summary>Returns the uses of a record and of its parts, each with the record that has it.</summary>
    public IEnumerable<(TableDescriptor User, ObjectUse Use)> UsesOf(long identity) =>
        from user in index.Find(database, ObjectId.OfRecord(identity), isDependent: false).Select(recordOf)
        orderby user.Id
        from use in ObjectUses.Of(user)
        where use.Record == identity
        select (user, use);

    /// <summary>Returns the records that a view needs, directly or through other views.</summary>
    public List<TableDescriptor> SourcesOf(TableDescriptor view)
    {
        var (found, seen) = (new List<TableDescriptor> { view }, new HashSet<long>());
        for (var i = 0; i < found.Count; i++)
        {
            var uses = found[i].Spec.Kind == RecordKind.View ? found[i].Spec.Uses : [];
            found.AddRange(uses.Select(static use => use.Record).Where(seen.Add).Select(FindRecord).OfType<TableDescriptor>());
        }

        return found[1..];
    }

    private IEnumerable<Dependency> NeedsOf(ObjectId id) => Declared(id, isDependent: true).Where(one => one.Dependent == id);

    private IEnumerable<Dependency> Declared(ObjectId id, bool isDependent) =>
        index.Find(database, id, isDependent).Select(recordOf).OrderBy(static record => record.Id).SelectMany(Dependency.In);
}
