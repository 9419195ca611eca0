using Npgsql;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>
/// Finds all reasons why the target has refused objects. It tries each part of a refused table alone, and then creates a stand-in with the
/// columns of that table. So the obstacles of its indexes and triggers show too, which a user would otherwise meet one check later.
/// </summary>
/// <param name="target">A connection whose open transaction has the accepted objects, and will be rolled back.</param>
/// <param name="causes">Collects the findings.</param>
internal sealed class ObstacleSearch(DatabaseConnection target, Causes causes)
{
    private const string Fix = "replace it on the source (docs/compatibility.md lists the alternatives)";

    /// <summary>Examines the objects that stay behind, in the order of the dump.</summary>
    /// <param name="objects">All objects.</param>
    /// <param name="missing">Those that stay behind, with their errors; null for an object that the user leaves out.</param>
    public async Task RunAsync(IEnumerable<DumpedObject> objects, IReadOnlyDictionary<DumpedObject, PostgresException?> missing)
    {
        // A comment follows its object.
        int? previous = null;
        foreach (var dumped in objects)
        {
            var commented = dumped.Kind == DumpedObject.Comment ? previous : null;
            int? cause = null;
            if (missing.TryGetValue(dumped, out var error))
            {
                cause = commented ?? await ExamineAsync(dumped, error);
                causes.AddMissing(cause.Value, dumped);
            }

            previous = dumped.Kind == DumpedObject.Comment ? previous : cause;
        }
    }

    private async Task<int> ExamineAsync(DumpedObject dumped, PostgresException? error)
    {
        if (error is null)
        {
            return causes.Add(new(FindingKind.IsLeftOut, dumped.Title));
        }

        var needed = causes.FindIn(string.Join('\n', dumped.Statements));
        if (TableParts.Of(dumped) is { } table && await ExamineAsync(table) is { } ofPart)
        {
            return ofPart;
        }

        if (needed is not { } cause)
        {
            return Add(dumped.Title, error);
        }

        if (causes.IsLeftOut(cause))
        {
            return cause;
        }

        var own = await target.TryAsync(dumped.Statements);
        return own is { SqlState: PostgresErrorCodes.FeatureNotSupported } ? Add(dumped.Title, own) : cause;
    }

    // Returns the first cause; null if each part works alone.
    private async Task<int?> ExamineAsync(TableParts table)
    {
        var (found, refused, columns) = (new List<int>(), new List<string>(), new Dictionary<TablePart, string>());
        foreach (var part in table.Parts.Where(static part => part.IsColumn))
        {
            var plain = part.WithoutDefault ?? part.Text;
            var works = !part.IsGenerated && await TryAsync(table.TitleOf(part), plain, table.Create([plain], hasTail: false));
            columns[part] = works ? plain : $"{QuotedNames.Quote(part.Name)} text";
            refused.AddRange(works || part.IsGenerated ? [] : [part.Name]);
        }

        var expressions = table.Parts.Where(static part => !part.IsColumn || part.IsGenerated || part.WithoutDefault is not null);
        foreach (var part in expressions.Where(part => !part.Reads(refused) && !(part.IsColumn && refused.Contains(part.Name))))
        {
            var parts = columns.Where(one => one.Key != part).Select(static one => one.Value).Append(part.Text);
            var title = part.WithoutDefault is null ? table.TitleOf(part) : table.TitleOfDefault(part);
            await TryAsync(title, part.Text, table.Create(parts, hasTail: false));
        }

        await TryAsync(table.Table.Title, table.Tail, table.Create(columns.Values, hasTail: true));
        await target.TryAsync([table.Create(columns.Values, hasTail: false)]);
        foreach (var statement in table.Table.Statements.Skip(1))
        {
            await TryAsync(table.Table.Title, "", statement);
        }

        return found is [] ? null : found.OrderBy(causes.IsLeftOut).First();

        async Task<bool> TryAsync(string title, string text, string statement)
        {
            if (await target.TryAsync([statement], keeps: false) is not { } error)
            {
                return true;
            }

            found.Add(causes.FindIn($"{table.Head} {text}") ?? Add(title, error));
            return false;
        }
    }

    private int Add(string title, PostgresException error) =>
        causes.Add(new(FindingKind.DoesNotArrive, title, MoveFailures.ReasonOf(error), $"{error.Hint ?? Fix}, or give --leave-out"));
}
