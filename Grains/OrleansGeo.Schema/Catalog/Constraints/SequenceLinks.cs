using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// Links the defaults in a change of the catalog to their sequences. Every change that a client asks for passes here. A new default gets
/// the id that its name means, and the text of each default follows the name of its sequence. Pure.
/// <para>
/// A change that makes a table depend on a sequence must exclude concurrent changes of that sequence, which would not see the table.
/// </para>
/// </summary>
internal sealed class SequenceLinks
{
    /// <summary>Test builds only: a new default does not exclude a concurrent drop of its sequence.</summary>
    public const string BugIgnoresDrops = "sequences.default-ignores-drops";

    private readonly SystemView _view;
    private readonly ImmutableArray<KeyWrite>.Builder _writes;
    private readonly SortedDictionary<long, (TableDescriptor Table, int Position)> _written = [];
    private readonly SortedDictionary<long, TableRecord> _needed = [];

    /// <summary>Begins with the writes of a change.</summary>
    /// <param name="view">The catalog, at least as new as the records from which the writes were made.</param>
    /// <param name="writes">The writes.</param>
    public SequenceLinks(SystemView view, ImmutableArray<KeyWrite> writes)
    {
        (_view, _writes) = (view, writes.ToBuilder());
        foreach (var (position, write) in writes.Index())
        {
            if (TableOf(write) is { } table)
            {
                _written[table.Id] = (table, position);
            }
        }
    }

    /// <summary>The writes after <see cref="TryLink"/>, with those of the tables that use a renamed sequence.</summary>
    public ImmutableArray<KeyWrite> Writes => _writes.ToImmutable();

    /// <summary>The sequences that have got a dependent, and that the writes do not change. They must stay as they are.</summary>
    public IEnumerable<TableRecord> Needed => PlantedBug.Is(BugIgnoresDrops) ? [] : _needed.Values;

    /// <summary>True if some writes have a sequence, or a table that refers to one.</summary>
    public static bool AreConcerned(ImmutableArray<KeyWrite> writes) => writes.Select(TableOf).Any(static table => table is not null
        && (SequenceObjects.Is(table.Spec)
            || table.Spec.Columns.Any(static one => one.OwnedSequence is not null || SequenceObjects.NameIn(one) is not null)));

    /// <summary>Returns the writes of a change outside of a draft. They require that the needed sequences are unchanged.</summary>
    public static (CatalogPlan? Plan, GeoError? Error) Follow(SystemView view, ImmutableArray<KeyWrite> writes)
    {
        var links = new SequenceLinks(view, writes);
        return links.TryLink() is { } error ? (null, error)
            : (new([.. links.Writes, .. links.Needed.Select(static one => IndexRequests.Write(one, one.Info))]), null);
    }

    /// <summary>Returns a table that comes back, without the sequences that have got other owners since its drop.</summary>
    public static TableSpec WithoutTakenSequences(ObjectGraph objects, TableSpec table) => table with
    {
        Columns =
        [
            .. table.Columns.Select(one => one.Owning(one.OwnedSequences.RemoveAll(id => objects.OwnersOf(ObjectId.OfSequence(id)).Any()))),
        ],
    };

    /// <summary>Returns null, or the error for a new default whose sequence does not exist.</summary>
    public GeoError? TryLink()
    {
        foreach (var (table, position) in _written.Values)
        {
            // A table that comes back or is rewritten may have lost its sequence before.
            var isNew = table.Lineage is null && _view.TableOf(table.Id) is null;
            var linked = Linked(table);
            if (linked.Spec.Columns.FirstOrDefault(one => SequenceObjects.NameIn(one) is not null
                && (one.UsedSequence is null || (isNew && Find(table.Database, one.UsedSequence) is null))) is { } column)
            {
                return DefinitionErrors.Of(
                    SqlStates.UndefinedTable, "sequence-not-found",
                    $"the sequence {SequenceObjects.NameIn(column)} in the default of {column.Name} does not exist", column.Name);
            }

            // The end of its connection would have to change the table.
            if (!TemporaryNames.IsTable(table.Spec.Name) && linked.Spec.Columns.FirstOrDefault(HasTemporarySequence) is { } user)
            {
                return DefinitionErrors.Of(
                    SqlStates.FeatureNotSupported, "invalid", "a temporary sequence in a default of a permanent table is not supported",
                    user.Name);
            }

            _writes[position] = _writes[position] with { Value = SystemRecords.Encode(linked) };
            NoteNeeded(linked);
        }

        FollowNames();
        return null;
    }

    private static TableDescriptor? TableOf(KeyWrite write) => !write.Value.IsEmpty && SystemKeys.IsOfTable(write.Key)
        && SystemRecords.DecodeTable(write.Value.Span, HlcTimestamp.Zero).Info is var table && !UnfinishedTables.IsName(table.Spec.Name)
            ? table : null;

    private static bool HasTemporarySequence(ColumnSpec column) =>
        SequenceObjects.NameIn(column) is { } name && TemporaryNames.IsTable(name);

    private static IEnumerable<long> SequencesOf(TableDescriptor table) =>
        table.Spec.Columns.SelectMany(static one => one.UsedSequence is { } used ? one.OwnedSequences.Add(used) : one.OwnedSequences);

    private TableDescriptor? Find(string database, long? id) =>
        id is { } known && _written.TryGetValue(known, out var own) ? own.Table : ObjectGraph.Of(_view, database).FindSequence(id);

    private TableDescriptor Linked(TableDescriptor table) =>
        table with { Spec = table.Spec with { Columns = [.. table.Spec.Columns.Select(column => Linked(table.Database, column))] } };

    private ColumnSpec Linked(string database, ColumnSpec column) => SequenceObjects.NameIn(column) is { } name
        && Find(database, column.UsedSequence ?? _view.FindTable(new(database, name))?.Info.Id) is { } sequence
        && SequenceObjects.Is(sequence.Spec)
            ? SequenceObjects.Using(column, sequence.Id, sequence.Spec.Name)
            : column;

    private void NoteNeeded(TableDescriptor table)
    {
        // A successor takes the name of the table that it replaces.
        var before = (_view.TableOf(table.Id) ?? _view.Tables.GetValueOrDefault((table.Database, table.Spec.Name)))?.Info;
        var wasInUse = before?.Identity == table.Identity && !_view.Dropped.ContainsKey(before.Id);
        var added = SequencesOf(table).Except(wasInUse ? SequencesOf(before!) : []);
        foreach (var id in added.Where(id => !_written.ContainsKey(id) && Find(table.Database, id) is not null))
        {
            _needed[id] = _view.TableOf(id)!;
        }
    }

    // No write of a row depends on the text, so the ranges need not refuse the earlier definition.
    private void FollowNames()
    {
        var users = _written.Values.Select(static one => one.Table).Where(static table => SequenceObjects.Is(table.Spec))
            .SelectMany(sequence => ObjectGraph.Of(_view, sequence.Database).DependentsOf(ObjectId.Of(sequence)))
            .Select(static one => one.Record).DistinctBy(static table => table.Id).Where(table => !_written.ContainsKey(table.Id));
        foreach (var table in users)
        {
            if (Linked(table) is var next && !next.Spec.Columns.SequenceEqual(table.Spec.Columns))
            {
                _writes.Add(IndexRequests.Write(_view.TableOf(table.Id)!, next with { SchemaVersion = next.SchemaVersion + 1 }));
            }
        }
    }
}
