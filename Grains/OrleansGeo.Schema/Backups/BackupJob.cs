using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Backups;

/// <summary>The state of a backup that is being written.</summary>
/// <param name="Location">The location of its manifest.</param>
/// <param name="Header">Its header.</param>
/// <param name="Parts">Its own parts.</param>
/// <param name="HasHeaders">True once the header is in all its locations.</param>
/// <param name="Sequences">The counters of its tables; null until all rows are written, and if the tables have none.</param>
/// <param name="Objects">The ids of its views, routines and types, which have no parts; or null.</param>
internal sealed record BackupState(
    string Location, BackupHeader Header, ImmutableArray<ExportedPart> Parts, bool HasHeaders = false, SavedSequence[]? Sequences = null,
    long[]? Objects = null);

/// <summary>A part of a backup, and the keys that it covers. Their bounds are those of ranges, which all regions know.</summary>
/// <param name="Table">The id of its table.</param>
/// <param name="Part">Its entry in the manifest, without files.</param>
/// <param name="Start">The first key.</param>
/// <param name="End">The key after the last.</param>
/// <param name="Progress">Its files so far.</param>
/// <param name="Since">The moment of the backup on which it is based; null if it has all rows.</param>
/// <param name="IsDelayed">True if its last task had a problem.</param>
internal sealed record ExportedPart(
    long Table, BackupPart Part, byte[] Start, byte[] End, PartProgress Progress, HlcTimestamp? Since = null, bool IsDelayed = false);

/// <summary>
/// Writes backups: first the header, then the parts, then the manifest. The manifest follows from the recorded state and from the catalog
/// at the moment of the backup, so every node that writes it writes the same bytes.
/// </summary>
internal sealed class BackupJob(GatewayServices core, TaskSender tasks, BackupCatalog catalog, BackupDeletion deletion) : IOperationJob
{
    public const string Name = "backup";

    public string Kind => Name;

    public async Task<JobStep?> StepAsync(RequestState scope, OperationRecord operation)
    {
        var (job, state) = (operation.Job!, BackupSteps.StateOf<BackupState>(operation));
        if (BackupSteps.MustUndo(operation))
        {
            // A location that cannot be used must not keep the operation open. What remains there is listed as incomplete.
            var deleted = await deletion.DeleteSomeAsync(state.Location, new(state.Header.Folder, state.Header));
            return new(job) { IsLast = deleted is not ({ Problem: TaskProblem.None, Progress.IsDone: false } or { IsRunning: true }) };
        }

        if ((RebuiltRanges.Check(core.View, state.Parts.Select(static part => part.Part.Partition), state.Header.At) ?? CheckHomes(state))
            is { } failure)
        {
            return new(job with { Failure = failure });
        }

        JobStep step;
        if (!state.HasHeaders)
        {
            step = await WriteHeadersAsync(job, state);
        }
        else if (state.Parts.Any(static part => !part.Progress.IsDone))
        {
            step = await ExportAsync(job, state);
        }
        else
        {
            step = await WriteManifestAsync(scope, job, state);
        }

        return step.IsWaiting && step.Job is { Failure: null } && IsTooLate(state)
            ? new(step.Job with { Failure = $"the rows of its moment are no longer kept, and it was still waiting: {step.Job.Waits}" })
            : step;
    }

    private bool IsTooLate(BackupState state) => state.Parts.Any(part => !part.Progress.IsDone && core.Host.Clock
        > state.Header.At.AddMillis(VersionRetention.AtLeastDefault(core.View.TableOf(part.Table)?.Info, core.Host.VersionRetentionMs)));

    // The nodes and the location of a part were chosen for the home that its rows had at the beginning.
    private string? CheckHomes(BackupState state) => state.Parts.Where(static part => !part.Progress.IsDone)
        .Select(part => RowHome.Current(core.View, part.Part.Partition, state.Header.At) is { } home && !home.Allows(part.Part.Home)
            ? $"since the backup began, rows of the table {core.View.TableOf(part.Part.Partition)!.Info.Spec.Name} must stay in "
                + $"{string.Join(", ", home.Within)}; write a new backup"
            : null)
        .FirstOrDefault(static failure => failure is not null);

    private async Task<JobStep> WriteHeadersAsync(JobState job, BackupState state)
    {
        // Followers have closed the moment of the backup when it is this old. An older moment needs no pause.
        var (closedMs, ageMs) = (core.Host.ClosedTargetMs * 3 / 2, core.Host.Clock.WallMillis - state.Header.At.WallMillis);
        var closed = Task.Delay(TimeSpan.FromMilliseconds(Math.Clamp(closedMs - ageMs, 0, closedMs)), core.Host.Time);
        foreach (var location in state.Header.Locations.Prepend(state.Location))
        {
            var header = state.Header with { PartOf = location == state.Location ? null : state.Location };
            var result = await tasks.SendAsync(new BackupTask.WriteHeader(header) { Location = location });
            if (result.Problem == TaskProblem.None)
            {
                var checks = await tasks.SendToAllAsync(new BackupTask.CheckHeader(state.Header.Folder) { Location = location });
                result = Array.Find(checks, static check => check.Problem == TaskProblem.Failed) ?? result;
            }

            if (result.Problem != TaskProblem.None)
            {
                return BackupSteps.After(job, state, result);
            }
        }

        await closed;
        return BackupSteps.After(job, state with { HasHeaders = true });
    }

    private async Task<JobStep> ExportAsync(JobState job, BackupState state)
    {
        var chosen = TaskSender.Choose(state.Parts.Select(static part => part.Progress.IsDone ? null : part.Part.Home));
        var results = await Task.WhenAll(chosen.Select(position => ExportAsync(state, state.Parts[position])));
        var parts = state.Parts.ToArray();
        var tooOld = new HashSet<long>();
        foreach (var (i, position) in chosen.Index())
        {
            var isDelayed = results[i].Problem == TaskProblem.Delayed;
            parts[position] = parts[position] with { Progress = results[i].Progress, IsDelayed = isDelayed };
            if (results[i].Problem == TaskProblem.TooOld && parts[position].Since is not null)
            {
                tooOld.Add(parts[position].Table);
                results[i] = new(results[i].Progress);
            }
        }

        // A table whose changes are no longer kept is written in full.
        parts = Array.ConvertAll(parts, part =>
            tooOld.Contains(part.Table) ? part with { Since = null, Progress = new(), Part = part.Part with { Layer = 0 } } : part);
        return BackupSteps.After(
            BackupSteps.Counted(job, parts.Select(static part => part.Progress)), state with { Parts = [.. parts] }, results);
    }

    private Task<TaskResult> ExportAsync(BackupState state, ExportedPart part) => tasks.SendAsync(
        new BackupTask.Export(part.Part.Folder, part.Start, part.End, state.Header.At, part.Since)
        {
            Location = part.Part.Location ?? state.Location,
            Progress = part.Progress,
            MayDecline = !part.IsDelayed,
        },
        part.Part.Home,
        RankFor(part));

    // Within a range, the node that has begun it continues. A new range goes to one of its followers. This node may not know the range or
    // its leader, so others decline. After a problem, which may be that of one node, all take turns.
    private Func<NodeId, int> RankFor(ExportedPart part)
    {
        var range = core.Router.Find(core.View, new(part.Progress.Key ?? part.Start));
        var leader = range is null ? NodeId.None : core.Host.LeaderHint(range.Id);
        var stored = range?.Configuration.Members().Where(node => !range.Configuration.IsWitness(node)).ToArray() ?? [];
        return node => part.IsDelayed || node.Value == part.Progress.Node ? 0 : node == leader ? 3 : stored.Contains(node) ? 1 : 2;
    }

    private async Task<JobStep> WriteManifestAsync(RequestState scope, JobState job, BackupState state)
    {
        var (schema, error) = await catalog.ReadSchemaAsync(scope, state.Header.Database, state.Header.At);
        var own = state.Parts.ToLookup(static part => part.Table);
        Dictionary<long, ImmutableArray<BackupPart>> earlier = [];
        if (error is null && state.Parts.Any(static part => part.Since is not null))
        {
            var name = new BackupRef(state.Location, BackupNames.NameIn(state.Header.Needs[^1]));
            (var based, error) = await catalog.ReadBaseAsync(null, name, state.Header.Needs[^1]);
            earlier = (based?.Tables ?? []).Select(static table => (table.DecodeTable().Id, table.Parts))
                .Where(table => own[table.Id].Any(static part => part.Since is not null)).ToDictionary();
            error ??= await catalog.CheckFilesAsync(null, name, own.SelectMany(table => earlier.GetValueOrDefault(table.Key, [])));
        }

        if (error is not null)
        {
            return BackupSteps.After(job, error);
        }

        HashSet<long> objects = [.. state.Objects ?? []];
        TableDescriptor[] saved = [.. schema!.Tables.Where(table => own.Contains(table.Id) || objects.Contains(table.Id))];
        if (state.Sequences is null && Array.Exists(saved, SavedSequences.HasAny))
        {
            var (values, unread) = await new SavedSequences(core).ReadAsync(scope, saved, state.Header.At);
            return unread is null ? BackupSteps.After(job, state with { Sequences = values }) : BackupSteps.After(job, unread);
        }

        var tables = saved.Select(table => ManifestTable.Of(table,
        [
            .. own[table.Id].FirstOrDefault()?.Since is null ? [] : earlier[table.Id],
            .. own[table.Id].Where(static part => part.Progress.File is not null).Select(static part =>
                part.Part with { LastFile = part.Progress.File, Rows = part.Progress.Rows, Bytes = part.Progress.Bytes }),
        ]) with
        {
            Sequences = state.Sequences?.Where(one => one.Table == table.Id).ToArray() is [_, ..] sequences ? sequences : null,
        });
        var database = schema.Database;
        var manifest = new BackupManifest(
            state.Header, database.Spec.Regions, SystemRecords.Encode(database.Id, database.Spec), [.. tables]);
        var result = await tasks.SendAsync(new BackupTask.WriteManifest(manifest) { Location = state.Location });
        return BackupSteps.After(job, state, result) with { IsLast = result.Problem == TaskProblem.None };
    }
}
