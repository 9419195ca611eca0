using OrleansGeo.Expressions;
using OrleansGeo.Requests;
using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Sets or removes a comment in a table. REST has no such request.</summary>
internal sealed record CommentChange(TableRef Table, TableComment Comment);

/// <summary>Makes a unique index a constraint with a name. REST has no such request.</summary>
internal sealed record IndexChange(TableRef Table, string Index, string Name);

/// <summary>One change of a table or schema.</summary>
/// <param name="Request">
/// The request of REST with the same effect, or a <see cref="TableReplacement"/>, <see cref="SchemaChange"/>,
/// <see cref="DefinitionChange"/>, <see cref="SequenceChange"/>, <see cref="CommentChange"/> or <see cref="ForeignKeyChange"/>.
/// </param>
internal sealed record TableEdit(object Request)
{
    /// <inheritdoc cref="RequestOptions.DroppedId"/>
    public long? DroppedId { get; init; }

    /// <inheritdoc cref="RequestOptions.RemovedForeignKeys"/>
    public IReadOnlyList<RemovedForeignKey>? RemovedForeignKeys { get; init; }

    /// <summary>Other records from which the change was computed. It is refused if one of them has changed since.</summary>
    public ImmutableArray<TableDescriptor> Sources { get; init; } = [];

    /// <summary>Returns the most ids that the change takes in a database.</summary>
    public int IdsIn(DatabaseSpec database) => Request switch
    {
        CreateTable create => database.Regions.Length + create.Spec.Indexes.Length,
        WorkOnIndex { Work: IndexWork.Add } => 1,
        TableReplacement change => Successors.IdsOf(change, database),
        _ => 0,
    };
}

/// <summary>
/// Applies changes to a snapshot of the catalog, by the same rules as the requests of REST. A change that needs the rows takes effect at
/// once, and adds the work that must succeed before it is published. Pure.
/// </summary>
/// <param name="view">The snapshot.</param>
/// <param name="database">The database of all changes.</param>
/// <param name="firstId">The first of the ids that the changes may take.</param>
/// <param name="inputs">The values of defaults in existing rows.</param>
/// <param name="random">Draws the generations of sequences.</param>
internal sealed class CatalogEdits(SystemView view, DatabaseSpec database, long firstId, DefaultInputs inputs, Prng random)
{
    /// <summary>Test builds only: a sequence continues with the counter that a draft has used before its rollback.</summary>
    public const string BugReusesCounter = "drafts.reuses-counter";

    /// <summary>Test builds only: foreign keys are not tested again after their values were converted.</summary>
    public const string BugTrustsConvertedKeys = "rewrites.trusts-foreign-keys";

    /// <summary>Test builds only: the tables of a changed view still accept the nodes that have its former definition.</summary>
    public const string BugLeavesTablesOfView = "views.leaves-tables-unfenced";

    /// <summary>Test builds only: the same for the distant tables of a changed routine.</summary>
    public const string BugLeavesTablesOfRoutine = "routines.leaves-tables-unfenced";

    // Stands for the operation that would test the rows. No published record has it.
    private const string Operation = "draft";

    private const int GenerationsMax = 1 << 30;

    private readonly ObjectGraph _before = ObjectGraph.Of(view, database.Name);
    private long _nextId = firstId;
    private long _nextTemporaryId;

    /// <summary>The first of the ids that the changes of temporary objects may take.</summary>
    public long FirstTemporaryId { init => _nextTemporaryId = value; }

    /// <summary>The snapshot after the changes.</summary>
    public SystemView View { get; private set; } = view;

    /// <summary>The tables that the changes have created, changed or dropped, by their ids.</summary>
    public ImmutableSortedDictionary<long, TableDescriptor> Changed { get; private set; } =
        ImmutableSortedDictionary<long, TableDescriptor>.Empty;

    /// <summary>The schemas and settings that the changes have changed.</summary>
    public DatabaseEdits Databases { get; private set; } = DatabaseEdits.None;

    /// <summary>The ids of the records that have got a dependent. The draft must hold them.</summary>
    public List<long> Needed { get; } = [];

    /// <summary>The new places of the renamed routines, by the identities of their former records and their ids.</summary>
    public Dictionary<(long Record, int Id), RoutinePlace> MovedRoutines { get; } = [];

    /// <summary>The work on rows, in the order in which it must be done.</summary>
    public List<RowWork> Work { get; } = [];

    /// <summary>Applies one change. Returns null, or the error that refuses it.</summary>
    public GeoError? Apply(TableEdit edit) => edit.Request switch
    {
        _ when edit.Sources.Any(HasChanged) => Successors.Changed,
        CreateTable create => Create(create.Spec),
        DropTable drop => Change(drop.Table, table => Drop(table, edit)),
        ChangeTable add => Change(add.Table, table => AddColumns(table, add.Change)),
        AlterTable alter => Change(alter.Table, table => Alter(table, alter.Alteration)),
        WorkOnIndex index => Change(index.Table, table => ChangeIndex(table, index.Work, edit.DroppedId)),
        ForbidNull forbid => Change(forbid.Table, table => Constrain(table, ValidationPlans.OfNotNull(table, forbid.Column, Operation))),
        AddCheck add => Change(add.Table, table => Constrain(table, ValidationPlans.OfCheck(table, add.Check, Operation))),
        SetSqlType set => Change(set.Table, table => Constrain(table, ValidationPlans.OfType(table, set, Operation))),
        AddForeignKey add => Change(
            add.Table, table => Constrain(table, ValidationPlans.OfForeignKey(table, ForeignKeyRules.AsGiven(add.Key), Operation))),
        ValidateForeignKey key => Change(key.Table, table => Constrain(table, ValidationPlans.OfValidation(table, key.Name, Operation))),
        TableReplacement change => Change(change.Table, table => Replace(table, change)),
        SchemaChange change => ChangeSchema(change),
        SetSessionDefault set => ChangeSetting(set),
        DefinitionChange change => Change(change.Table, table => Redefine(table, change)),
        SequenceChange change => Change(change.Table, table => ChangeSequence(table, change)),
        CommentChange change => Change(change.Table, table => SetComment(table, change.Comment)),
        IndexChange change => Change(change.Table, table => MakeConstraint(table, change)),
        ForeignKeyChange change => Change(change.Table, table => ChangeForeignKey(table, change)),
        _ => throw new ArgumentOutOfRangeException(nameof(edit)),
    };

    /// <summary>Ends the changes of a statement. Returns null, or the error if a record has lost what it needs.</summary>
    public GeoError? Finish()
    {
        if ((new TypeUpdates(this, database.Name).Apply() ?? new NameUpdates(this, _before, database.Name).Apply()) is { } error)
        {
            return error;
        }

        var after = ObjectGraph.Of(View, database.Name);
        var changed = Changed.Values.Select(static one => one.Identity).Distinct()
            .ToImmutableSortedDictionary(static identity => identity, after.FindRecord);
        var rules = new UseRules(_before, changed);
        Needed.AddRange(rules.Needed.Select(static record => record.Id));
        FollowInTemporary(after, changed.Keys);

        // No query asks the range of a view, and not all ask that of a routine. So their tables must refuse the former definition.
        var records =
            changed.Keys.Where(static id => !TemporaryTables.HasId(id)).Select(_before.FindRecord).OfType<TableDescriptor>().ToList();
        var tables = records.SelectMany(_before.SourcesOf).Concat(records.SelectMany(TablesOfRoutines))
            .Where(one => one.Spec.Kind == RecordKind.Table && !changed.ContainsKey(one.Identity)).DistinctBy(static one => one.Id);
        return rules.Check()
            ?? WriteAll(PlantedBug.Is(BugLeavesTablesOfView) ? [] : [.. tables.Select(HeldTables.WithoutHold).Select(IndexSteps.Newer)]);

        IEnumerable<TableDescriptor> TablesOfRoutines(TableDescriptor record) =>
            !StoredRoutines.HasOtherCode(record.Spec, changed[record.Identity]?.Spec) || PlantedBug.Is(BugLeavesTablesOfRoutine) ? []
            : StoredRoutines.In(record.Spec)
                .SelectMany(routine => StoredRoutines.DistantTablesOf(routine, name => View.FindTable(new(database.Name, name))?.Info));
    }

    private static KeyWrite WriteOf(TableDescriptor table, ReadOnlyMemory<byte> record) =>
        new(WriteKind.Put, DraftPublication.KeyOf(table), record, Precondition.None);

    // A repeated request keeps its plan, and the rollback of its earlier attempt has raised the versions of its records.
    private static bool IsAsPlanned(TableDescriptor record, TableDescriptor planned)
    {
        return record.Id == planned.Id && (record.SchemaVersion == planned.SchemaVersion || Encode(record).SequenceEqual(Encode(planned)));

        static byte[] Encode(TableDescriptor one) =>
            SystemRecords.Encode(HeldTables.WithoutHold(one) with { SchemaVersion = 1, MinSchemaVersion = 0, Earlier = [] });
    }

    private ref long NextIdFor(TableSpec table) =>
        ref TemporaryNames.IsInSession(QualifiedNames.SchemaOf(table.Name)) ? ref _nextTemporaryId : ref _nextId;

    // Temporary objects hold nothing that they need, because that would write the catalog.
    private void FollowInTemporary(ObjectGraph after, IEnumerable<long> changed)
    {
        TableDescriptor[] users =
        [
            .. changed.SelectMany(id => after.UsesOf(id).Select(static one => one.User).Append(after.FindRecord(id)))
                .OfType<TableDescriptor>().Where(static record => TemporaryTables.HasId(record.Id)).DistinctBy(static record => record.Id)
                .Select(record => TemporaryUses.Follow(record, _before, after))
                .Where(record => !record.UsedDefinitions.SequenceEqual(after.FindRecord(record.Identity)!.UsedDefinitions)),
        ];
        if (users.Length > 0)
        {
            View = DraftViews.With(View, users);
            Changed = Changed.SetItems(users.Select(static one => KeyValuePair.Create(one.Id, one)));
        }

        Needed.RemoveAll(_ => Changed.Keys.All(TemporaryTables.HasId));
    }

    private bool HasChanged(TableDescriptor planned) => _before.FindRecord(planned.Identity) is not { } now || !IsAsPlanned(now, planned);

    // Another draft may hold the table. If the change is possible, it is applied again after that has ended.
    private GeoError? Change(TableRef name, Func<TableDescriptor, GeoError?> change) =>
        View.Tables.GetValueOrDefault((name.Database, name.Table)) is { } table ? change(HeldTables.WithoutHold(table.Info))
        : CatalogReader.NoTable(name);

    // The planner has checked this, but a statement that is repeated after a conflict has been planned on an earlier catalog.
    private GeoError? ChangeSchema(SchemaChange change)
    {
        if (!change.Fits(View.Databases.GetValueOrDefault(database.Name)?.Spec ?? DatabaseSchemas.As(database, null))
            || (!change.KeepsTables && DatabaseSchemas.TablesIn(View, database.Name, change.Name).Any()))
        {
            return DraftPublication.SchemaConflict(change.Name).WithState(SqlStates.SerializationFailure);
        }

        Edit(new([change], []));
        return null;
    }

    private GeoError? ChangeSetting(SetSessionDefault set)
    {
        Edit(new([], [new(View.Databases[set.Database].Id, set.Name, set.Value)]));
        return SessionDefaultChanges.CheckSize(View.Databases[set.Database]);
    }

    private void Edit(DatabaseEdits edits) => (Databases, View) = (Databases.Then(edits), DraftViews.With(View, database.Name, edits));

    private GeoError? Redefine(TableDescriptor record, DefinitionChange change)
    {
        if (record.Id != change.Planned.Id || (change.Next is not null && !IsAsPlanned(record, change.Planned)))
        {
            return Successors.Changed;
        }

        if (change.Moved is var (id, place))
        {
            MovedRoutines[(record.Identity, id)] = place;
        }

        var changed = change.Next is { } next ? IndexSteps.Newer(record) with { Spec = next } : DroppedTables.Kept(record);

        // A repeated request may lack a column that was generated when it was first executed.
        var dropsExpression = record.Spec.Columns.Zip(changed.Spec.Columns)
            .Any(static pair => pair.First.GeneratedAs != pair.Second.GeneratedAs);
        return Write(record, dropsExpression ? TableHistory.KeepColumns(record, changed) : changed);
    }

    private GeoError? MakeConstraint(TableDescriptor table, IndexChange change)
    {
        if (table.Spec.Indexes.FirstOrDefault(one => one.Name == change.Index) is not { Unique: true, IsComputed: false } index)
        {
            return Successors.Changed;
        }

        var indexes = table.Spec.Indexes.Replace(index, index with { Role = IndexRole.Unique });
        var next = table with { Spec = table.Spec with { Indexes = indexes } };
        return change.Name == change.Index ? Write(table, IndexSteps.Newer(next))
            : Alter(next, new TableAlteration.RenameIndex(change.Index, change.Name));
    }

    private GeoError? SetComment(TableDescriptor table, TableComment comment)
    {
        var spec = TableComments.With(table.Spec, comment);
        return !TableComments.PartsOf(spec).Contains(comment) ? Successors.Changed
            : TableComments.Of(spec).Sum(static one => one.Text!.Length) > TableComments.CharsMax ? DefinitionErrors.Of(
                SqlStates.LimitExceeded, "invalid", $"the comments of a table can have {TableComments.CharsMax} characters", "sql")
            : Write(table, IndexSteps.Newer(table) with { Spec = spec });
    }

    // A write to the parent may ask no range of the child. So the parent's ranges too must refuse a node that has the former key.
    private GeoError? ChangeForeignKey(TableDescriptor table, ForeignKeyChange change)
    {
        if (table.Spec.ForeignKeys.FirstOrDefault(key => key.Name == change.Name) is not { Link.Parent: var parentId })
        {
            return Successors.Changed;
        }

        var error = Write(table, ForeignKeyStates.Change(IndexSteps.Newer(table), key => key.Name == change.Name, change.ApplyTo));
        if (error is not null || parentId == table.Id || change is ForeignKeyChange.SetTriggers { IsOfParent: false })
        {
            return error;
        }

        var parent = HeldTables.WithoutHold(View.TableOf(parentId)!.Info);
        return Write(parent, IndexSteps.Newer(parent));
    }

    // A new table has no rows, and the parents of its keys are closed before it is published.
    private GeoError? Create(TableSpec spec)
    {
        if ((CatalogRules.Check(spec, database, out var normal) ?? KeepVersionsRules.Check(spec.KeepVersions)
            ?? TableNames.CheckFree(View, new(database.Name, spec.Name))) is { } invalid)
        {
            return invalid;
        }

        var keys = normal.ForeignKeys.Select(static key => ForeignKeyRules.AsGiven(key) with { Valid = true });
        var created = TableGoals.Raise(View, database, TableEdits.Create(database, normal, ref NextIdFor(spec)));
        return Write(before: null, ForeignKeyStates.With(created, keys));
    }

    private GeoError? Drop(TableDescriptor table, TableEdit edit)
    {
        if ((edit.DroppedId ?? table.Id) != table.Id)
        {
            return CatalogReader.NoTable(new(database.Name, table.Spec.Name));
        }

        // A successor that its own transaction drops is never published, so an undo brings back its predecessor.
        if (edit.RemovedForeignKeys is [_, ..] keys && table.Lineage is { } line && line.FilledAt == HlcTimestamp.Zero
            && View.Dropped.GetValueOrDefault(line.Predecessor)?.Info is { } former)
        {
            var relinked = keys.Select(one => one with { Key = one.Key with { Link = one.Key.Link! with { Parent = former.Id } } });
            var kept = former with { RemovedForeignKeys = [.. relinked] };
            (View, Changed) = (DraftViews.With(View, [kept]), Changed.SetItem(kept.Id, kept));
        }

        return Write(table, DroppedTables.Kept(table) with { RemovedForeignKeys = [.. edit.RemovedForeignKeys ?? []] });
    }

    private GeoError? AddColumns(TableDescriptor table, TableChange change)
    {
        var changed = table;
        return TableEdits.TryAddColumns(change, inputs, ref changed) ?? Write(table, changed);
    }

    private GeoError? Alter(TableDescriptor table, TableAlteration alteration)
    {
        var changed = table;
        var unusable = alteration is not TableAlteration.Rename { Name: var name } ? null
            : CatalogRules.CheckTableName(name) ?? TableNames.CheckFree(View, new(database.Name, name), table.Id);
        return unusable ?? TableEdits.TryAlter(alteration, ref changed) ?? Write(table, changed);
    }

    private GeoError? ChangeSequence(TableDescriptor sequence, SequenceChange change)
    {
        if (change is SequenceChange.Continue next)
        {
            Work.Add(new RowWork.ContinueCounter(sequence, next.Former, next.Position));
            return null;
        }

        var (tables, error) = SequenceEdits.Apply(View, sequence, change);
        if ((error ??= WriteAll(tables)) is null && change is SequenceChange.SetOptions { Counter.SequenceRestart: null } set)
        {
            Work.Add(new RowWork.ContinueCounter(Changed[sequence.Id], sequence, sequence.IndexOf(set.Planned.Name)));
        }

        return error;
    }

    private GeoError? WriteAll(TableDescriptor[] tables) =>
        tables.Select(table => Write(View.TableOf(table.Id)!.Info, table)).FirstOrDefault(static error => error is not null);

    private GeoError? ChangeIndex(TableDescriptor table, IndexWork work, long? droppedId)
    {
        var position = table.Spec.Indexes.Index().FirstOrDefault(one => one.Item.Name == work.Name, (-1, null!)).Index;
        position = position >= 0 && (droppedId ?? table.IndexStates[position].Id) == table.IndexStates[position].Id ? position : -1;
        if (IndexRules.Check(table, work, position) is { } invalid)
        {
            return invalid;
        }

        if (work is not IndexWork.Add { Index: var index })
        {
            return Write(table, IndexSteps.Removed(table, table.IndexStates[position].Id));
        }

        var id = NextIdFor(table.Spec)++;
        var indexed = IndexSteps.Set(IndexSteps.Added(table, index, id), new(id, IndexPhase.Ready));
        Work.Add(new RowWork.BuildIndex(indexed, id));
        return Write(table, indexed);
    }

    private GeoError? Replace(TableDescriptor table, TableReplacement change)
    {
        var (work, error) = Successors.Plan(View, database, table, change, ref NextIdFor(table.Spec));
        if (work is null)
        {
            return error;
        }

        var children = ForeignKey.AllTo(View, table).Select(static key => HeldTables.WithoutHold(key.Child))
            .Where(child => child.Id != table.Id).DistinctBy(static child => child.Id)
            .Select(child => TableSuccession.Relinked(IndexSteps.Newer(child), table.Id, work.Table.Id));
        TableDescriptor[] changed = [work.Table, DroppedTables.Kept(table), .. children];
        Work.Add(work);
        return Write([.. changed.Select(static one => WriteOf(one, SystemRecords.Encode(one)))])
            ?? (change is TableReplacement.Rewrite { RenamesLabel: true } ? null : TestConvertedKeys(work));
    }

    // A converted value may name another parent, or none.
    private GeoError? TestConvertedKeys(RowWork.Replace work)
    {
        foreach (var (id, name) in PlantedBug.Is(BugTrustsConvertedKeys) ? [] : Successors.ConvertedKeysOf(View, work))
        {
            var table = HeldTables.WithoutHold(View.TableOf(id)!.Info);
            var child = ForeignKeyStates.Change(table, key => key.Name == name, static key => key with { Valid = false });
            if (Constrain(child, ValidationPlans.OfValidation(child, name, Operation)) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private GeoError? Constrain(TableDescriptor table, (ValidationPlan? Plan, GeoError? Error) planned)
    {
        var error = planned.Error ?? (planned.Plan!.Table is { } begun ? Write(table, begun) : null);
        if (error is not null || planned.Plan!.IsDone)
        {
            return error;
        }

        var pending = View.TableOf(table.Id)!.Info;
        var constraint = NewConstraint.Of(View, pending, Operation)!;
        Work.Add(new RowWork.TestRows(pending, constraint));
        return constraint.TryAccept(out var accepted) ?? Write(pending, accepted);
    }

    private GeoError? Write(TableDescriptor? before, TableDescriptor after)
    {
        ImmutableArray<KeyWrite> writes = [WriteOf(after, SystemRecords.Encode(before is null ? after : WithNewCounters(before, after)))];
        return Write(before is null || before.Spec.Name == after.Spec.Name ? writes : writes.Add(WriteOf(before, record: default)));
    }

    private GeoError? Write(ImmutableArray<KeyWrite> writes)
    {
        if (SequenceLinks.AreConcerned(writes))
        {
            var links = new SequenceLinks(View, writes);
            if (links.TryLink() is { } missing)
            {
                return missing;
            }

            writes = links.Writes;
            Needed.AddRange(links.Needed.Select(static sequence => sequence.Info.Id));
        }

        var (plan, error) = ForeignKeyRecords.AreConcerned(View, writes) ? ForeignKeyRecords.Follow(View, writes) : (new(writes), null);
        if (plan is not null)
        {
            var tables = plan.Writes.Where(static write => !write.Value.IsEmpty)
                .Select(static write => SystemRecords.DecodeTable(write.Value.Span, HlcTimestamp.Zero).Info).ToArray();
            View = DraftViews.With(View, tables);
            Changed = Changed.SetItems(tables.Select(static table => KeyValuePair.Create(table.Id, table)));
        }

        return error;
    }

    // A counter is not rolled back. So a later change, which may get the same column id, must not find it.
    private TableDescriptor WithNewCounters(TableDescriptor before, TableDescriptor after)
    {
        return after with { Spec = after.Spec with { Columns = [.. after.Spec.Columns.Zip(after.ColumnIds, WithCounter)] } };

        ColumnSpec WithCounter(ColumnSpec column, int id)
        {
            var earlier = before.ColumnIds.IndexOf(id) is >= 0 and var position ? before.Spec.Columns[position] : null;
            return column.Sequence is null || earlier?.SequenceGeneration == column.SequenceGeneration || PlantedBug.Is(BugReusesCounter)
                ? column
                : column with { SequenceGeneration = 1 + random.Below(GenerationsMax) };
        }
    }
}
