using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The tables of a database as SQL sees them. The view is immutable, so this runs beside the gateway's thread.</summary>
/// <param name="view">The node's catalog.</param>
/// <param name="database">The database.</param>
/// <param name="oldest">The statements read at this timestamp or a later one. Younger indexes lack entries then.</param>
/// <param name="caller">The region of new rows that name none.</param>
/// <param name="path">The search path.</param>
internal sealed class StoreCatalog(SystemView view, string database, HlcTimestamp oldest, string caller, SearchPath path) : ISqlCatalog
{
    private readonly SortedDictionary<long, SqlTable> _used = [];

    public SystemView View => view;

    public string DatabaseName => QualifiedNames.NameOf(database);

    public string CallerRegion => caller;

    public ImmutableArray<string> Regions => view.Databases.GetValueOrDefault(database)?.Spec.Regions ?? [];

    public SearchPath Path => path;

    public ImmutableArray<string> Schemas => DatabaseSchemas.In(view, database);

    public bool HasAsciiCase => DatabaseCollations.HasAsciiCase(view, database);

    /// <summary>The names that were looked up, each with its table or null.</summary>
    public Dictionary<string, TableDescriptor?> Named { get; } = new(StringComparer.Ordinal);

    /// <summary>True if one of these tables owns a sequence that is gone. No name would show that it has come back.</summary>
    public bool MissesSequence => _used.Values.SelectMany(static table => InfoOf(table).Spec.Columns)
        .SelectMany(static column => column.OwnedSequences).Any(id => Objects.FindSequence(id) is null);

    /// <summary>The collations of the database if a name was looked up among them; otherwise null.</summary>
    public ImmutableArray<CollationSpec>? NamedCollations { get; private set; }

    /// <summary>The definitions at the timestamp of the statements; null if they read the present, or choose their timestamp.</summary>
    public PastDefinitions? Past { get; init; }

    /// <summary>Null unless the statements belong to a trigger with transition tables.</summary>
    public TransitionNames? Transitions { get; init; }

    /// <summary>The table of a <c>HeldResult</c>, or null.</summary>
    public SystemTable? Held { get; init; }

    private ObjectGraph Objects => field ??= ObjectGraph.Of(view, database);

    /// <summary>Returns a catalog that only finds the tables that the names of a connection mean.</summary>
    public static StoreCatalog OfNames(SystemView view, string database, SqlConnection? connection) =>
        new(view, database, HlcTimestamp.Max, caller: "", SessionSettings.PathOf(connection, DatabaseSchemas.In(view, database)));

    public static TableDescriptor InfoOf(SqlTable table) => (TableDescriptor)table.Tag!;

    /// <summary>Returns the name of the primary key as a constraint.</summary>
    public static string KeyNameOf(TableDescriptor table) => table.Spec.KeyName();

    /// <summary>Returns the name of the secondary index, or null for the primary key.</summary>
    public static string? NameOf(SqlIndex? index) => (string?)index?.Tag;

    public SqlTable? FindTable(string name)
    {
        var record = view.FindTable(new(database, name));
        Use(name, record?.Info);
        if (record is { Info: { Spec.Kind: RecordKind.View, Id: var id } } && !UnfinishedTables.IsName(name))
        {
            return _used.GetValueOrDefault(id) ?? (_used[id] = StoredViews.Describe(record, this) with { Tag = record.Info });
        }

        if (UnfinishedTables.IsName(name) || record is not { Info.Spec.Kind: RecordKind.Table })
        {
            return null;
        }

        record = Past?.StoredFor(name, record) ?? record;
        var table = record.Info;
        var today = _used.GetValueOrDefault(table.Id) ?? (_used[table.Id] = Describe(table));
        return Past?.Describe(name, record, today) ?? today;
    }

    public IEnumerable<SqlTable> FindTablesOfSequence(string schema, string name) =>
        Objects.OwnersOf(ObjectId.OfSerial(QualifiedNames.Join(schema, name))).DistinctBy(static owner => owner.Record.Id)
            .Select(owner => FindTable(owner.Record.Spec.Name)).OfType<SqlTable>();

    public ImmutableArray<SqlRoutine> FindRoutines(string schema, string name) => StoredRoutines.In(RecordOfRoutines(schema, name)?.Spec);

    public SqlRoutine? FindRoutine(ObjectLink link) => Objects.FindRecord(link.Record) is { } record
        ? StoredRoutines.In(Use(record.Spec.Name, record)!.Spec).FirstOrDefault(routine => routine.Id == link.Part)
        : null;

    public (SqlTable Table, int Column)? FindSequence(ObjectLink link)
    {
        var record = Objects.FindRecord(link.Record);
        var position = link.Part == ObjectUse.Whole ? 0 : record?.ColumnIds.IndexOf(link.Part) ?? -1;
        return record?.Spec.Columns.ElementAtOrDefault(position)?.Sequence is null ? null : (FindTable(record.Spec.Name)!, position);
    }

    public int? FindField(ObjectLink link) =>
        Objects.FindRecord(link.Record) is { } record ? TableFields.Find(Named[record.Spec.Name] = record, link.Part)?.Position : null;

    /// <summary>Returns the record that has the routines with a name, or null.</summary>
    public TableDescriptor? RecordOfRoutines(string schema, string name)
    {
        var stored = StoredRoutines.NameOf(schema, name);
        return Use(stored, view.FindTable(new(database, stored))?.Info);
    }

    public bool HasSchema(string name) => Schemas.Contains(name) || path.HasTemporary(name);

    public Collation? FindCollation(string schema, string name) =>
        DatabaseCollations.Find(NamedCollations ??= DatabaseCollations.In(view, database), schema, name);

    public SqlType? FindType(string schema, string name) => TypeRecords.Of(
        TypeRecords.Find(QualifiedNames.Join(schema, name), stored => Named[stored] = view.FindTable(new(database, stored))?.Info))?.Type;

    public SystemTable? FindSystemTable(string schema, string name) => SystemTables.Find(schema, name);

    public SystemTable? FindTransitionTable(string name) => Held?.Name == name ? Held : Transitions?.Find(name);

    // A kept plan must be made again when an object changes that a temporary one relies on, so that is named too.
    private TableDescriptor? Use(string name, TableDescriptor? record)
    {
        foreach (var use in record is null ? [] : TemporaryUses.Of(record))
        {
            var used = Objects.FindRecord(use.Record);
            if (used is null || !TemporaryUses.Holds(Objects, record!, use))
            {
                throw new SqlException(
                    SqlStates.WrongObjectState,
                    $"the temporary object {QualifiedNames.LocalOf(name)} depends on "
                    + (used is null ? "an object that another session has dropped" : $"{used.Spec.Name}, which another session has changed")
                    + "; drop it and create it again");
            }

            Named[used.Spec.Name] = used;
        }

        return Named[name] = record;
    }

    private SqlTable Describe(TableDescriptor table)
    {
        var layout = RowLayout.Of(table);
        var key = StoreIndexes.Readable(layout, StoreIndexes.KeyOf(layout, "primary key"));
        var secondary = layout.Indexes.Where(index => index.State.Phase == IndexPhase.Ready && index.State.ReadableFrom <= oldest)
            .Select(index => StoreIndexes.Readable(layout, StoreIndexes.Of(layout, index)) with { Tag = index.Spec.Name });
        var addedName = table.Spec.Indexes.FirstOrDefault(static index => index.Role == IndexRole.PrimaryKey)?.Name;
        var added = secondary.FirstOrDefault(index => index.IsUnique && index.Name == addedName);
        return new(
            DroppedTables.PlainName(table.Spec.Name),
            [.. table.Spec.Columns.Select((_, position) => ColumnOf(layout, position))],
            key.IsUnique ? [.. key.Columns.Select(static column => column.Column)] : [],
            [.. (key.IsUnique ? secondary : secondary.Prepend(key)).Where(static index => !index.Columns.IsEmpty)])
        {
            Tag = table,
            IsSequence = SequenceObjects.Is(table.Spec),
            PrimaryKeyName = KeyNameOf(table),
            AddedPrimaryKey = added is null ? null : [.. added.Columns.Select(static column => column.Column)],
            ConflictKeys = [.. ConflictKeysOf(layout)],
            HasChecks = !table.Spec.Checks.IsEmpty,
            CallingChecks = layout.HasCallingRules ? CallingChecksOf(layout) : null,
            Triggers = StoredTriggers.KindsOf(table),
            Following = layout.References.Following is not { } following ? null
                : (layout.Regions!.Position, [.. RowReferences.PositionsOf(table, following.Link!.ColumnIds)]),
            PlacingKeys =
                [.. TenantReads.KeysOf(view, table).Select(static key => (key.Spec.ReferencedTable, key.Columns.ToImmutableArray()))],
            ReferencedBy = [.. ForeignKey.To(view, table).Select(static key => key.Child.Spec.Name).Distinct()],
        };
    }

    private SqlColumn ColumnOf(RowLayout layout, int position)
    {
        var (column, type) = (layout.Column(position), layout.Types[position]);
        var isRegion = layout.Regions?.Position == position;
        return new(column.Name, type.WithDomain, column.Nullable && !layout.Table.IsKey(column.Name) && !isRegion)
        {
            IsHidden = column.Hidden,
            IsRowId = PrimaryKeys.IsRowId(column),
            OwnedSequence = Objects.FindSequence(column.OwnedSequence)?.Spec.Name,
            SequenceName = column.SequenceName,
            IsImplicit = ImplicitColumns.IsImplicit(layout.Table, column),
            AsStored = type is { Form: ValueForm.Canonical, HasSpellings: true } ? AsStored(type, layout.Table.IsKey(column.Name)) : null,
            Default = isRegion ? RegionOf(layout.Table, column)
                : column.Sequence is { } sequence ?
                    new ColumnDefault.Sequence(sequence.Kind == SequenceKind.Always) { IsSerial = sequence.Kind == SequenceKind.Serial }
                : SequenceObjects.NameIn(column) is { } used ? NextValueOf(column, used)
                : column is { GeneratedAs: not null } or { DefaultFunction: not null } || DomainColumns.DefaultOf(column) is not null
                    ? ExpressionOf(layout, position)
                : column.Default is { IsNull: false } value ? new ColumnDefault.Fixed(type.ToSql(value, new()))
                : null,
        };
    }

    // Only a statement that writes binds the expression.
    private static ColumnDefault ExpressionOf(RowLayout layout, int position) => layout.IsGenerated(position)
        ? new ColumnDefault.Computed(() => layout.Constraints.Generated!.TreeAt(position))
        : new ColumnDefault.Evaluated(() => layout.Defaults.ExpressionAt(position) ?? RowDefaults.Bind(layout.Column(position)));

    private static Func<ImmutableArray<Expression>> CallingChecksOf(RowLayout layout) =>
        () => [.. layout.Constraints.Calling!.Checks.Select(check => Enforcing(check, layout.Table))];

    // It is volatile, so that the optimizer leaves it in its place.
    private static Call Enforcing(BoundCheck check, TableDescriptor table)
    {
        const FunctionTraits Traits = FunctionTraits.Volatile | FunctionTraits.AcceptsNulls;
        return new(new("check", [SqlType.Boolean], SqlType.Boolean, Traits, _ => Enforce), [check.Condition], SqlType.Boolean);

        SqlValue Enforce(Invocation call)
        {
            if (call[0].IsFalse)
            {
                throw new StoreFailedException(RowErrors.OfRefusal(check.Violation.ToError(table)));
            }

            return SqlValue.True;
        }
    }

    private static ColumnDefault.Computed RegionBy(RegionRule rule, TableSpec table) => new(() =>
        new TableExpression(PlaceKind.Conversion, TablePrinter.RuleOf(rule, table), Tree: null).Bind(table));

    private ColumnDefault.NextValue NextValueOf(ColumnSpec column, string written) =>
        Objects.FindSequence(column.UsedSequence) is { } sequence ? new(sequence.Spec.Name) : new(written) { IsLost = true };

    private static ScalarFunction AsStored(StoredType type, bool isKey) => new(
        "stored", [type.Sql], type.Sql, FunctionTraits.None,
        _ => call => type.TryStore(call[0]) is { } stored ? type.ToSql(isKey ? stored.AsKey() : stored, call.Context) : call[0]);

    // RETURNING needs the region before the row is written, so it is chosen here, as the store would choose it.
    private ColumnDefault RegionOf(TableDescriptor table, ColumnSpec column) =>
        table.Spec.Locality is TableLocality.RegionalByRow { As: { } rule }
            ? RegionBy(rule, table.Spec)
            : new ColumnDefault.Fixed(SqlValue.Text(
                column.Default is { IsNull: false } usual ? usual.AsString() : RegionalWrite.FallbackOf(table, caller).Region));

    private static IEnumerable<SqlIndex> ConflictKeysOf(RowLayout layout) => layout.Indexes
        .Where(static index => index is { Spec.Unique: true, State.Phase: IndexPhase.Ready })
        .Select(index => StoreIndexes.Of(layout, index)).Prepend(StoreIndexes.KeyOf(layout, KeyNameOf(layout.Table)))
        .Where(index => !StoreIndexes.Readable(layout, index).IsUnique);
}
