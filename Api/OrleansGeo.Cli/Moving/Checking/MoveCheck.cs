using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>The result of checking a move: its plan and its findings.</summary>
/// <param name="Plan">The objects that would arrive; null if the source cannot be read.</param>
/// <param name="Findings">Obstacles and differences.</param>
/// <param name="Regions">The regions of the target, the primary one first.</param>
internal sealed record MoveCheck(MovePlan? Plan, ImmutableArray<Finding> Findings, ImmutableArray<string> Regions)
{
    /// <summary>Checks a move that has not begun. Both sides stay as they are.</summary>
    public static async Task<MoveCheck> RunAsync(Move move, CancellationToken cancellation)
    {
        await using var source = await move.Source.OpenAsync(cancellation);
        var findings = await SourceFindings.ReadAsync(move, source);
        if (!move.Source.IsStandby && await move.Slot.ExistsAsync(source))
        {
            throw MoveFailures.Stop(
                $"the source has the slot {move.Slot.Name} of another move into a database {move.Target.Name}",
                "finish that move, or give it up with --abort");
        }

        if (await SourceFindings.ReadUnreadableAsync(source) is [_, ..] unreadable)
        {
            return new(null, [.. findings, .. unreadable], []);
        }

        // A transaction cannot create a database.
        var exists = await move.Target.ExistsAsync(cancellation);
        var scratch = exists ? null : move.Target with { Name = $"geo_move_check_{Guid.NewGuid():N}" };
        try
        {
            if (scratch is not null)
            {
                await scratch.CreateAsync(cancellation);
            }

            return await TryAsync(move, source, scratch ?? move.Target, findings);
        }
        finally
        {
            if (scratch is not null)
            {
                await scratch.DropAsync(CancellationToken.None);
                await move.PurgeAsync(scratch.Name);
            }
        }
    }

    /// <summary>Returns the reason why the move cannot begin; null if it can.</summary>
    public CommandFailedException? RefusalOf(Move move)
    {
        if (Findings.Any(static finding => finding.Kind == FindingKind.Prevents))
        {
            return MoveFailures.Stop("the move cannot begin", "apply the fixes above");
        }

        return !move.IsPartial && Findings.Any(static finding => finding.Kind == FindingKind.DoesNotArrive)
            ? MoveFailures.Stop("some objects would not arrive", "apply the fixes above, or leave all these objects out with --partial")
            : null;
    }

    private static async Task<MoveCheck> TryAsync(
        Move move, DatabaseConnection source, TargetDatabase database, ImmutableArray<Finding> known)
    {
        var causes = await Causes.CreateAsync(source);
        var (schema, objects, tables) = await ReadAsync(move, source, causes);
        await using var target = await database.OpenAsync(source.Cancellation);
        await RefuseUsedAsync(target, database.Name);
        var regions = (await target.QueryAsync("SHOW REGIONS FROM DATABASE")).OrderByDescending(static row => row[2] == "t");
        var settingNames = SourceSettings.FindNames(objects);
        var settings = await SettingTrial.RunAsync(move, database, settingNames, source.Cancellation);

        var counters = new RegionalCounters(move.Localities, move.LeftOut);
        objects = counters.ApplyTo(objects, tables);
        var trial = new SchemaTrial(move, target, objects, tables);
        await trial.BeginAsync();
        var rows = await UnusualRows.TryAsync(move, trial.Tables, source, target);
        await trial.CreateAsync(SchemaStage.Switch);
        await trial.TryFollowersAsync();
        await trial.TryCodeAsync(settings.SearchPath);
        await new ObstacleSearch(target, causes).RunAsync(objects, trial.Missing);
        await target.ExecuteAsync("ROLLBACK");

        var findings = LeaveOut(
            move,
            [
                .. known, .. await SourceFindings.ReadForeignAsync(source, trial.Tables, trial.Sequences), .. rows, .. causes.Findings,
                .. tables.Where(table => !objects.Any(dumped => dumped.Defines(table))).Select(OfUndumped), .. trial.Findings,
                .. await SourceFindings.ReadUnfollowedAsync(source, trial.Tables), .. settings.Findings,
                .. counters.FindingsOf(trial.Tables),
            ]);
        var kept = findings.RemoveAll(static one => !one.StaysBehind && one.Kind != FindingKind.CanFail);
        var plan = new MovePlan(schema, trial.Steps, trial.Tables, trial.Sequences, move.Localities?.Lines ?? [], settingNames, kept);
        if (move.LeftOut.Except(plan.ListLeftBehind(), StringComparer.Ordinal).ToList() is [_, ..] unknown)
        {
            throw CommandFailedException.Usage(
                $"--leave-out names objects that the source does not have: {AmountText.Some(unknown)}",
                "write each as --check does, such as 'table public.logs', 'column public.places at' or 'trigger public.orders audit'");
        }

        return new(plan, findings, [.. regions.Select(static row => row[1]!)]);
    }

    // The tables must be those of the dump, so they are read before and after it.
    private static async Task<(SourceSchema, ImmutableArray<DumpedObject>, ImmutableArray<SourceTable>)> ReadAsync(
        Move move, DatabaseConnection source, Causes causes)
    {
        var tables = await SourceTable.ReadAllAsync(source);
        move.Localities?.CheckNames(tables);
        var (schema, objects) = await SourceSchema.ReadAsync(move, source.Cancellation);
        if (!Describe(tables).SequenceEqual(Describe(await SourceTable.ReadAllAsync(source))))
        {
            throw MoveFailures.Stop("the tables of the source were changed while they were read", "run the command again");
        }

        var parts = new LeftOutParts(move.LeftOut, causes);
        foreach (var (number, dumped) in objects.Index().Where(static one => one.Item.Kind == DumpedObject.Table))
        {
            if (tables.FirstOrDefault(dumped.Defines) is { } table)
            {
                var (definition, rest) = parts.RemoveFrom(dumped, table);
                (objects, tables) = (objects.SetItem(number, definition), tables.Replace(table, rest));
            }
        }

        return (schema, objects, tables);

        static IEnumerable<(string, FollowObstacle, SourceColumn)> Describe(IEnumerable<SourceTable> all) =>
            all.SelectMany(static table => table.Columns.Select(column => (table.Name, table.Obstacle, column)));
    }

    private static async Task RefuseUsedAsync(DatabaseConnection target, string database)
    {
        if (await target.ListAsync(
            "SELECT relname FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace "
            + $"WHERE relkind IN ('r', 'v', 'S') AND {SourceTable.UserSchema} ORDER BY 1") is [_, ..] names)
        {
            throw MoveFailures.Stop(
                $"the database {database} has {AmountText.Some(names)}, and a move begins in an empty one",
                "if its move has finished, nothing is left to do; otherwise name another database");
        }
    }

    private static Finding OfUndumped(SourceTable table) => new(
        FindingKind.DoesNotArrive, $"table {table.Schema}.{table.Table}", "it belongs to an extension",
        "copy the rows that you need into a table of your own, or name it with --leave-out");

    // An object that the user leaves out is no obstacle, whatever else is wrong with it.
    private static ImmutableArray<Finding> LeaveOut(Move move, List<Finding> findings)
    {
        var objects = findings.Where(static finding => finding.StaysBehind).Select(static finding => finding.Subject);
        var leftOut = objects.Intersect(move.LeftOut, StringComparer.Ordinal).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. findings.Select(finding => leftOut.Contains(finding.Subject)
                ? finding with { Kind = FindingKind.IsLeftOut, Reason = null, Fix = null }
                : finding),
        ];
    }
}
