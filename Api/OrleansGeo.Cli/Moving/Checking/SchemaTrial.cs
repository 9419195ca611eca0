using Npgsql;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>
/// Creates the source's objects on the target in a transaction that is rolled back. So the target itself says what it accepts, and no
/// list in this program can be outdated.
/// </summary>
internal sealed class SchemaTrial(
    Move move, DatabaseConnection target, ImmutableArray<DumpedObject> objects, ImmutableArray<SourceTable> tables)
{
    private const string Creation = "CREATE ";
    private const string LocalityFix = "change its line in the file of localities";
    private const string CodeFix = "change the code (docs/compatibility.md lists the alternatives), or test it in a rehearsal";

    private readonly List<Finding> _findings = [];
    private readonly List<(DumpedObject Object, ImmutableArray<SchemaStep> Steps)> _accepted = [];
    private readonly List<SchemaStep> _followers = [];
    private readonly Dictionary<DumpedObject, PostgresException?> _missing = [];

    /// <summary>The localities that are refused, and the code that can fail.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    /// <summary>The objects that stay behind, with their errors; null for an object that the user leaves out.</summary>
    public IReadOnlyDictionary<DumpedObject, PostgresException?> Missing => _missing;

    /// <summary>The steps of the objects that would arrive, in the order of their stages.</summary>
    public ImmutableArray<SchemaStep> Steps =>
        [.. _accepted.SelectMany(static one => one.Steps).Concat(_followers).OrderBy(static step => step.Stage)];

    /// <summary>The tables that would arrive.</summary>
    public ImmutableArray<SourceTable> Tables => [.. Accepted(DumpedObject.Table).Select(TableOf).OfType<SourceTable>()];

    /// <summary>The sequences that would arrive.</summary>
    public ImmutableArray<string> Sequences =>
        [.. Accepted(DumpedObject.Sequence).Select(static dumped => SqlText.Qualified(dumped.Schema, dumped.Name))];

    /// <summary>Begins the transaction, and tries the objects that exist before the rows.</summary>
    public async Task BeginAsync()
    {
        await target.ExecuteAsync(MoveState.Begin);
        await CreateAsync(SchemaStage.Tables);

        // A dump breaks a cycle by a view of nulls, whose query follows as a rule. That view must not arrive without its query.
        var placeholders = (
            from rule in _missing
            from view in Accepted("VIEW")
            where rule.Key is { Kind: "RULE" } && (rule.Key.Schema, rule.Key.Name) == (view.Schema, $"{view.Name} _RETURN")
            select (View: view, Error: rule.Value)).ToList();
        if (placeholders is not [])
        {
            await target.ExecuteAsync("ROLLBACK");
            placeholders.ForEach(one => _missing[one.View] = one.Error);
            _accepted.Clear();
            await BeginAsync();
        }
    }

    /// <summary>Tries the objects of a stage.</summary>
    public async Task CreateAsync(SchemaStage stage)
    {
        var planned = SchemaStep.Plan(objects, LocalityOf).Index().Where(one => one.Item.Steps[0].Stage == stage);
        foreach (var (number, (dumped, steps)) in planned.Where(one => !_missing.ContainsKey(one.Item.Object)))
        {
            move.Progress.Show($"Checking: {number} of {objects.Length} objects");
            if (move.LeftOut.Contains(dumped.Title, StringComparer.Ordinal))
            {
                _missing[dumped] = null;
            }
            else if (await target.TryAsync(steps[0].Statements) is not { } error)
            {
                _accepted.Add((dumped, steps));
            }
            else if (LocalityOf(dumped) is not null && await target.TryAsync(dumped.Statements) is null)
            {
                _findings.Add(new(FindingKind.Prevents, dumped.Title, error.MessageText, LocalityFix));
            }
            else
            {
                _missing[dumped] = error;
            }
        }
    }

    /// <summary>Tries each <c>FOLLOWS</c>. The tables are empty, so no row moves, and a transaction can contain it.</summary>
    public async Task TryFollowersAsync()
    {
        var tablesByName = Tables.ToDictionary(static table => table.Name, StringComparer.Ordinal);
        foreach (var line in (move.Localities?.ListFollowers() ?? []).Where(line => tablesByName.ContainsKey(line.Table)))
        {
            var step = SchemaStep.OfFollower(line);
            move.Progress.Show($"Checking: the parent of {line.Table}");
            if (!tablesByName.ContainsKey(line.Parent!))
            {
                _findings.Add(new(FindingKind.Prevents, step.Title, $"it follows {line.Parent}, which would not arrive", LocalityFix));
            }
            else if (await target.TryAsync(step.Statements) is { } error)
            {
                _findings.Add(new(FindingKind.Prevents, step.Title, error.MessageText, LocalityFix));
            }
            else
            {
                _followers.Add(step);
                _findings.AddRange(HasForeignKey(line, tablesByName) ? [] : [OfMissingKey(step.Title)]);
            }
        }
    }

    /// <summary>
    /// Creates the functions and triggers again, and lets the target examine their code. A function is first created before the tables that
    /// it uses, so that is possible only now.
    /// </summary>
    public async Task TryCodeAsync(string searchPath)
    {
        await target.ExecuteAsync($"""
            SAVEPOINT code; SET LOCAL check_function_bodies = on; SET LOCAL plpgsql.extra_warnings = 'all';
            SET LOCAL search_path = {searchPath}
            """);
        var reasons = new List<string>();
        target.Notice += (_, sent) => reasons.Add(sent.Notice.MessageText);
        foreach (var code in Accepted("FUNCTION", "PROCEDURE", DumpedObject.Trigger))
        {
            if (await target.TryAsync([$"{Creation}OR REPLACE {code.Statements[0][Creation.Length..]}"], keeps: false) is { } error)
            {
                reasons.Add($"its calls fail: {error.MessageText}");
            }

            _findings.AddRange(reasons.Select(reason => new Finding(FindingKind.CanFail, code.Title, reason, CodeFix)));
            reasons.Clear();
        }

        await target.ExecuteAsync("ROLLBACK TO code");
    }

    private static Finding OfMissingKey(string title) => new(
        FindingKind.Differs, title,
        "it follows a table without a foreign key, and a write that names a missing parent still fails with 23503",
        "if the application writes such rows, let it write null instead, or remove FOLLOWS from the file of localities");

    // The statement is "ALTER TABLE ONLY schema.table ADD CONSTRAINT name FOREIGN KEY (columns) REFERENCES schema.parent…".
    private bool HasForeignKey(LocalityLine line, Dictionary<string, SourceTable> tablesByName)
    {
        DumpedName[] pair = [.. new[] { line.Table, line.Parent! }.Select(name => tablesByName[name])
            .Select(static table => new DumpedName(table.Schema, table.Table))];
        return Accepted(DumpedObject.ForeignKey).Select(static key => key.Statements[0]).Any(statement =>
            DumpedName.FindAll(statement).SequenceEqual(pair)
            && NamesOf(SqlWord.Split(statement).SkipWhile(static word => word.Depth == 0).TakeWhile(static word => word.Depth > 0))
                .SetEquals(NamesOf(SqlWord.Split(line.Columns))));

        static HashSet<string> NamesOf(IEnumerable<SqlWord> words) => new(words.Select(static word => word.Name), StringComparer.Ordinal);
    }

    private IEnumerable<DumpedObject> Accepted(params string[] kinds) =>
        _accepted.Select(static one => one.Object).Where(dumped => kinds.Contains(dumped.Kind, StringComparer.Ordinal));

    private SourceTable? TableOf(DumpedObject dumped) => dumped.Kind == DumpedObject.Table ? tables.FirstOrDefault(dumped.Defines) : null;

    private string? LocalityOf(DumpedObject dumped) => TableOf(dumped) is { } table ? move.Localities?.Of(table)?.Locality : null;
}
