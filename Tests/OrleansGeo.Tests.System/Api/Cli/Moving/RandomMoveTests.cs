using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>
/// Moves a source to which random things happen. The move must end with equal dumps on both sides. It may refuse only if the schema has
/// stayed changed, or if a row cannot be stored, and must then name that.
/// </summary>
[Long]
public sealed class RandomMoveTests(MoveServers servers) : IClassFixture<MoveServers>
{
    private const int Events = 24;

    public static TheoryData<ulong, bool> Cases =>
        [.. TestSeeds.Take(6).SelectMany(static seed => ((ulong, bool)[])[(seed, false), (seed, true)])];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Move_ends_with_equal_dumps_or_names_the_cause(ulong seed, bool isNewest)
    {
        using var postgres = MoveServers.StartPostgres(isNewest ? MoveServers.NewPrograms() : null, "-c fsync=off");
        await using var move = await servers.CreateAsync(SourceEvents.Objects, postgres: postgres);
        var random = new Prng((2 * seed) + (isNewest ? 1UL : 0));
        var (dumps, events) = (new ComparedDumps(move, postgres), new SourceEvents(move, postgres, random));
        var schema = dumps.SchemaOfSource();
        try
        {
            await events.BeginAsync();
            for (var i = 0; i < Events; i++)
            {
                await events.HappenAsync();
            }

            await CheckEndAsync(move, dumps, isChanged: dumps.SchemaOfSource() != schema);
        }
        catch (Exception failed) when (failed is not OperationCanceledException)
        {
            Assert.Fail($"{failed}\nreplay: GEO_SEED={seed} ./geo test RandomMoveTests\n{string.Join('\n', events.Log)}\n{move.Output}");
        }
    }

    private static async Task CheckEndAsync(TestMove move, ComparedDumps dumps, bool isChanged)
    {
        var odd = await move.SourceAsync(SourceEvents.OddRows);
        var said = await move.Start("--finish").EndsWithAsync(isChanged || odd is [_, ..] ? ExitCodes.Failed : ExitCodes.Done);

        // Nothing else has written to the target, so the move must have an explanation for each difference.
        Assert.DoesNotContain("whatever writes to the target", move.Output, StringComparison.Ordinal);
        if (isChanged)
        {
            Assert.Contains("the schema of the source has changed since the move began: ", said, StringComparison.Ordinal);
        }
        else if (odd is [_, ..])
        {
            Assert.Contains(odd, id => said.Contains($"the row (id) = ({id}) of public.accounts", StringComparison.Ordinal));
        }
        else
        {
            await dumps.AssertEqualAsync();
            await move.AssertEqualAsync("(SELECT '01/02/2027'::date, interval '1 day', current_setting('search_path')) s");
        }

        TestContext.Current.SendDiagnosticMessage($"{(isChanged ? "changed" : odd is [] ? "equal" : "odd")}: "
            + string.Join("; ", MoveRepairTests.WorkIn(move.Output)));
    }
}
