using OrleansGeo.Schema.Erasure;
using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Backups;

/// <summary>The state of a restore or copy.</summary>
/// <param name="At">The moment that the tables will show.</param>
/// <param name="Tables">The names that the new tables get when they are complete.</param>
/// <param name="Parts">The parts of the current pass and of later ones.</param>
/// <param name="Location">The location of the backup; null for a copy.</param>
/// <param name="Folder">The folder of the backup; null for a copy.</param>
/// <param name="NewDatabase">The id of the database if the restore has created it.</param>
/// <param name="Originals">The partitions that a copy reads; null for a restore.</param>
/// <param name="Sequences">The counters that are still to be written, or null.</param>
/// <param name="SequencesOf">The id of the table whose counters a copy still has to read, or null.</param>
/// <param name="Schemas">The schemas that the database gets besides those of the tables, or null.</param>
/// <param name="Functions">The <see cref="IndexedFunctions.HashOf"/> of the new tables when they were planned.</param>
/// <param name="Erasures">The encoded <see cref="ErasureState"/> of each erasure that must be repeated in the new tables, or null.</param>
/// <param name="Erased">The number of these whose rows are deleted.</param>
internal sealed record RestoreState(
    HlcTimestamp At, ImmutableArray<string> Tables, ImmutableArray<RestoredPart> Parts, string? Location = null,
    string? Folder = null, long? NewDatabase = null, long[]? Originals = null, SavedSequence[]? Sequences = null,
    long? SequencesOf = null, string[]? Schemas = null, string? Functions = null, byte[][]? Erasures = null, int? Erased = null);

/// <summary>Work on one partition of a new table: rows from files, rows from another partition, or else index entries.</summary>
/// <param name="Table">The position of the table.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Pass">It begins when all parts of lower passes are done.</param>
/// <param name="Progress">How far it is.</param>
/// <param name="Kinds">The entries of the files that are applied.</param>
/// <param name="Location">The location of the files; null for that of the backup.</param>
/// <param name="Folder">The folder of the files.</param>
/// <param name="Original">The other partition.</param>
internal sealed record RestoredPart(
    int Table, long Partition, int Pass, PartProgress Progress, RowKinds Kinds = RowKinds.All, string? Location = null,
    string? Folder = null, long? Original = null);

/// <summary>
/// Fills new tables, from a backup or from another table. Until all are complete, they have names that users cannot give.
/// <para>
/// The work is divided into passes: each layer of the backup, then the index entries. The writes of one pass may be repeated in any order.
/// After each pass the tables get a new schema version, and nothing continues until their ranges refuse the old one. So a task that runs
/// late overwrites neither a later pass, nor what users write afterwards.
/// </para>
/// </summary>
internal sealed class RestoreJob(string kind, GatewayServices core, RowServices rows, TaskSender tasks, SchemaFences fences) : IOperationJob
{
    public const string Restore = "restore";
    public const string Copy = "copy-table";

    /// <summary>Test builds only: ranges accept the writes of earlier passes, so a task that runs late overwrites newer rows.</summary>
    public const string BugWritesLate = "backups.writes-late";

    private readonly ErasureRuns _erasures = new(core);

    public string Kind => kind;

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        // The operation is from this view, so the schema versions of the tables are those of its pass.
        var (view, job, state) = (core.View, operation.Job!, BackupSteps.StateOf<RestoreState>(operation));
        TableRecord[] tables =
        [
            .. state.Tables.Select((_, i) => view.Tables.GetValueOrDefault((operation.Database, UnfinishedTables.Name(operation.Id, i))))
                .OfType<TableRecord>(),
        ];
        var database = view.Databases.GetValueOrDefault(operation.Database);
        if (BackupSteps.MustUndo(operation))
        {
            return new(job) { IsLast = true, Writes = database is null ? [] : Undo(view, database, state, tables) };
        }

        if (database is null || tables.Length < state.Tables.Length)
        {
            return new(job with { Failure = "a table was dropped while it was being restored" });
        }

        var written = tables.SelectMany(static table => table.Info.Partitions).Select(static partition => partition.Id);
        if ((RebuiltRanges.Check(view, state.Originals ?? [], state.At) ?? RebuiltRanges.Check(view, written, operation.Begun)) is { } lost)
        {
            return new(job with { Failure = lost });
        }

        var raised = await Task.WhenAll(tables.Select(table => fences.RaiseAsync(scope.Fork(), table.Info)));
        if (Array.Find(raised, static error => error is not null) is { } late)
        {
            return new(job with { Waits = late.Detail }) { IsWaiting = true };
        }

        if (!state.Parts.IsEmpty)
        {
            return await RunPassAsync(job, state, database.Spec, tables);
        }

        if (state.Erasures?.ElementAtOrDefault(state.Erased ?? 0) is { } erasure)
        {
            // No client may see the rows. An operation of its own removes their versions afterwards.
            return await _erasures.StepAsync(
                operation, () => ErasureRun.BeginDeletion(core, rows, operation, ErasureState.Decode(erasure)),
                (next, result) => BackupSteps.After(next, RestoredErasures.After(state, result)));
        }

        if (state is { Sequences: null, SequencesOf: null })
        {
            return await PublishAsync(scope, operation, state, database, tables);
        }

        return await RestoreSequencesAsync(scope, job, state, [.. tables.Select(static table => table.Info)]);
    }

    private async Task<JobStep> RestoreSequencesAsync(RequestState scope, JobState job, RestoreState state, TableDescriptor[] tables)
    {
        var sequences = new SavedSequences(core);
        (var values, GeoError? error) = (state.Sequences!, null);
        if (state.SequencesOf is { } original)
        {
            (values, error) = await sequences.ReadAsync(scope, [tables[0] with { Id = original }], state.At);
        }

        error ??= await sequences.WriteAsync(
            scope, tables, state.SequencesOf is null ? values : [.. values.Select(static one => one with { Table = 0 })]);
        return error is null ? BackupSteps.After(job, state with { Sequences = null, SequencesOf = null }) : BackupSteps.After(job, error);
    }

    private static KeyWrite Remove(TableRecord table) =>
        new(WriteKind.Delete, SystemKeys.Table(table.Info.Database, table.Info.Spec.Name), default, Precondition.VersionIs(table.Version));

    private static ImmutableArray<KeyWrite> Undo(SystemView view, DatabaseRecord database, RestoreState state, TableRecord[] tables)
    {
        var isOwn = state.NewDatabase == database.Id
            && view.Tables.Keys.Count(name => name.Database == database.Spec.Name) == tables.Length;
        return
        [
            isOwn ? CatalogChanges.Touch(database) with { Kind = WriteKind.Delete, Value = default } : CatalogChanges.Touch(database),
            .. DroppedTables.Discard(tables),
        ];
    }

    private static BackupTask TaskOf(RestoreState state, RestoredPart part, TableDescriptor table)
    {
        var target = new RestoreTarget(SystemRecords.Encode(table), part.Partition, state.At);
        BackupTask task = part switch
        {
            { Folder: { } folder } => new BackupTask.Load(folder, part.Kinds, target) { Location = part.Location ?? state.Location },
            { Original: { } original } => new BackupTask.Copy(original, target),
            _ => new BackupTask.FillIndexes(target),
        };
        return task with { Progress = part.Progress };
    }

    private async Task<JobStep> RunPassAsync(JobState job, RestoreState state, DatabaseSpec database, TableRecord[] tables)
    {
        var (parts, pass) = (state.Parts.ToArray(), state.Parts.Min(static part => part.Pass));
        RowHome?[] homes =
        [
            .. parts.Select(part =>
                part.Pass == pass && !part.Progress.IsDone ? RowHome.Of(database, tables[part.Table].Info, part.Partition) : null),
        ];
        var chosen = TaskSender.Choose(homes);
        if (chosen.Length == 0)
        {
            return BackupSteps.After(job, state with { Parts = state.Parts.RemoveAll(part => part.Pass == pass) }) with
            {
                Writes = [.. tables.Select(static table => IndexRequests.Write(table, table.Info with
                {
                    SchemaVersion = table.Info.SchemaVersion + 1,
                    MinSchemaVersion = PlantedBug.Is(BugWritesLate) ? 0 : table.Info.SchemaVersion + 1,
                }))],
            };
        }

        var results = await Task.WhenAll(
            chosen.Select(i => tasks.SendAsync(TaskOf(state, parts[i], tables[parts[i].Table].Info), homes[i])));
        foreach (var (position, result) in chosen.Zip(results))
        {
            var part = parts[position];
            var added = part is { Folder: null, Original: null } ? 0 : result.Progress.Rows - part.Progress.Rows;
            job = job with { Examined = job.Examined + added, RangesDone = job.RangesDone + (result.Progress.IsDone ? 1 : 0) };
            parts[position] = part with { Progress = result.Progress };
        }

        return BackupSteps.After(job, state with { Parts = [.. parts] }, results);
    }

    private async Task<JobStep> PublishAsync(
        RequestState scope, OperationRecord operation, RestoreState state, DatabaseRecord database, TableRecord[] tables)
    {
        var job = operation.Job!;
        if (state.Tables.FirstOrDefault(name => core.View.FindTable(new(database.Spec.Name, name)) is not null) is { } taken)
        {
            var waits = $"another table was named {taken} in the meantime: drop or rename it, or cancel this operation";
            return new(job with { Waits = waits }) { IsWaiting = true };
        }

        var formers = new FormerTables(core);
        if (await formers.CloseAsync(scope, formers.Find(database.Spec.Name, state.Tables.ToHashSet())) is { } open)
        {
            return new(job with { Waits = open.Detail }) { IsWaiting = true };
        }

        // The draft may have committed with one of these names.
        if (core.View.AnnouncedDraftIn(database.Spec.Name) is not null)
        {
            return new(job) { IsWaiting = true };
        }

        // The leaders of the ranges have just answered, so this clock is beyond all their writes. After the pause, followers have closed
        // that time, and the freshest stale reads see all rows.
        var complete = core.Host.Clock;
        await Task.Delay(TimeSpan.FromMilliseconds(2 * core.Host.ClosedTargetMs), core.Host.Time);
        var indexes = new IndexNames(core.View, database.Spec.Name, state.Tables);
        var schemas = state.Tables.Select(QualifiedNames.SchemaOf).Concat(state.Schemas ?? []);
        var (records, broken) = RestoredErasures.Invalidate(state, tables);
        var named = records.Zip(state.Tables, (table, name) => table with
        {
            Spec = indexes.Take(table.Spec with { Name = name }),
            IndexStates = [.. table.IndexStates.Select(index => index with { ReadableFrom = complete })],
        });
        ImmutableArray<KeyWrite> writes =
        [
            CatalogChanges.Touch(
                DatabaseCollations.WithThoseOf(DatabaseSchemas.With(database, schemas), tables.Select(static table => table.Info))),
            .. tables.Select(Remove),
            .. named.Select(static table => new KeyWrite(
                WriteKind.Put, SystemKeys.Table(table.Database, table.Spec.Name), SystemRecords.Encode(table), Precondition.Absent)),
        ];

        if (state.Functions is not null
            && state.Functions != IndexedFunctions.HashOf(named, ObjectGraph.Of(core.View, database.Spec.Name)))
        {
            return new(job with { Failure = "a function that an index calls was changed or dropped in the meantime; start it again" });
        }

        // A sequence that was not restored may have another name by now.
        writes = SequenceLinks.Follow(core.View, writes).Plan?.Writes ?? writes;
        var (plan, missing) = UseLinks.Follow(core.View, writes);
        if (plan is null)
        {
            return new(job with { Failure = missing!.Detail });
        }

        // A draft that holds a needed record may drop it.
        return plan.Writes.Skip(writes.Length).Any(static write => ForeignKeyRecords.TableOf(write)!.Hold is not null)
            ? new(job) { IsWaiting = true }
            : new(job with { What = job.What + broken })
            {
                IsLast = true,
                Writes = plan.Writes.AddRange(BeginErasures(operation, state, complete)),
            };
    }

    // The layers of an incremental backup leave old versions too, which may be those of erased rows.
    private IEnumerable<KeyWrite> BeginErasures(OperationRecord restore, RestoreState state, HlcTimestamp complete) =>
        (state.Erasures ?? []).Select((erasure, i) => ErasureRules.Begin(
            OperationRecords.NewId(core, restore.Database, $"{restore.Id} erasure {i}"), restore.Database, table: null,
            ErasureState.Decode(erasure) with { BrokenKeys = [], CollectsUpTo = complete }, core.Host.Clock));
}
