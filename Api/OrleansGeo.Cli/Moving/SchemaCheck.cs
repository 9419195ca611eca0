using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>Compares a new dump of the source with the one from which the target was built.</summary>
internal static class SchemaCheck
{
    /// <summary>Fails if a moved object has changed, or an object was added. Returns the added ones that the user leaves out.</summary>
    public static async Task<ImmutableArray<string>> RunAsync(Move move, MovePlan plan, CancellationToken cancellation)
    {
        var (now, _) = await SourceSchema.ReadAsync(move, cancellation);
        var differences = now.DifferencesFrom(plan.Schema).Except(plan.ListLeftBehind(), StringComparer.Ordinal).ToList();
        ImmutableArray<string> leftOut = [.. differences.Where(IsNew).Intersect(move.LeftOut, StringComparer.Ordinal)];
        if (differences.Except(leftOut, StringComparer.Ordinal).ToList() is not [_, ..] changed)
        {
            return leftOut;
        }

        if (now.DumpVersion != plan.Schema.DumpVersion)
        {
            throw MoveFailures.Stop(
                $"pg_dump {now.DumpVersion} writes another schema than pg_dump {plan.Schema.DumpVersion}, with which the move has begun",
                $"name a pg_dump of version {plan.Schema.DumpVersion} with --pg-dump");
        }

        throw MoveFailures.Stop(
            $"the schema of the source has changed since the move began: {string.Join("; ", changed.Select(Describe))}",
            "undo that on the source, and run the command again. " + (changed.Any(IsNew) ? "--leave-out accepts a new object. " : "")
            + $"To keep a change, {MoveFailures.BeginAgain}");

        bool IsNew(string title) => !plan.Schema.Digests.ContainsKey(title);

        string Describe(string title) => $"{title} is {(IsNew(title) ? "new" : now.Digests.ContainsKey(title) ? "changed" : "gone")}";
    }
}
