using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Tests.Sql.Execution;
using OrleansGeo.Tests.Sql.Transcripts;

namespace OrleansGeo.Tests.Sql.Binding;

/// <summary>Changes the statements of the transcripts at random. Each result must be rows or a <see cref="SqlException"/>.</summary>
public sealed class ChangedStatementTests
{
    private static readonly string[] s_operands =
    [
        "(SELECT #)", "max(#)", "lag(#) OVER ()", "#::text", "coalesce(#, NULL)", "(#, 1)", "unnest(ARRAY[#])", "(# IN (#, 1))",
        "(SELECT max(#) FROM grades)", "(SELECT count(*) FROM courses z WHERE z.id = #)", "(# = ANY (SELECT grade FROM grades))",
    ];

    [Theory]
    [InlineData("Queries")]
    [InlineData("Writes")]
    public Task Changed_statements_give_rows_or_an_error(string folder) => RunAsync(folder, cases: 400);

    [Theory]
    [Long]
    [InlineData("Queries")]
    [InlineData("Writes")]
    public Task Many_changed_statements_give_rows_or_an_error(string folder) => RunAsync(folder, cases: 100_000);

    private static async Task RunAsync(string folder, int cases)
    {
        var files = Directory.GetFiles(SourceTree.PathOf($"Tests/OrleansGeo.Tests.Sql/Transcripts/{folder}")).Order(StringComparer.Ordinal);
        var transcripts = files.Select(file => new Transcript(file)).ToList();
        var statements = transcripts.SelectMany(transcript => transcript.Entries)
            .Where(entry => entry.RefusedState is null && !entry.Result[0].StartsWith(ResultText.ErrorPrefix))
            .Select(entry => entry.Sql.TrimEnd(';')).ToList();
        var tables = RecordedTable.Parse(File.ReadLines(transcripts[0].TablesPath!));
        var answered = 0;
        foreach (var seed in TestSeeds.Take(cases))
        {
            var (prng, engine) = (new Prng(seed), new MemoryEngine(new()) { YieldsMax = 3 });
            tables.ForEach(table => table.AddTo(engine, new()));
            var (valid, other) = (statements[prng.Below(statements.Count)], statements[prng.Below(statements.Count)]);
            var text = prng.Chance(0.2) ? Mutator.Change(valid, other, prng) : ChangeTokens(valid, other, prng);
            var error = await Record.ExceptionAsync(async () =>
            {
                foreach (var statement in SqlParser.Parse(text))
                    await engine.RunAsync(text.Substring(statement.Offset, statement.Length));
            });
            answered += error is null ? 1 : 0;
            if (error is not null && (error is not SqlException refusal || refusal.Offset > text.Length))
                Assert.Fail($"GEO_SEED={seed}: {text}\n{error}");
        }
        Assert.InRange(answered / TestSeeds.Factor, cases / 20, cases / 2);
    }

    // Most changes of characters end in the parser. These reach the binder and the operators.
    private static string ChangeTokens(string valid, string other, Prng prng)
    {
        var (tokens, donors) = (Split(valid), Split(other));
        for (var changes = 1 + prng.Below(2); changes > 0; changes--)
        {
            var operands = Enumerable.Range(0, tokens.Count).Where(i => IsOperand(tokens[i])).ToList();
            var index = operands.Count > 0 && prng.Chance(0.8) ? operands[prng.Below(operands.Count)] : prng.Below(tokens.Count);
            var similar = tokens.Concat(donors).Where(token => IsOperand(token) == IsOperand(tokens[index])).ToList();
            tokens[index] = prng.Below(8) switch
            {
                0 => "",
                1 => string.Join(' ', donors.Skip(prng.Below(donors.Count)).Take(4)),
                < 5 => similar[prng.Below(similar.Count)],
                _ => s_operands[prng.Below(s_operands.Length)].Replace("#", tokens[index]),
            };
        }
        return string.Join(' ', tokens);
    }

    // The transcripts write keywords in capitals.
    private static bool IsOperand(string token) => token is "NULL" or [(>= 'a' and <= 'z') or (>= '0' and <= '9') or '\'', ..];

    private static List<string> Split(string text) => [.. Lexer.Split(text).SkipLast(1).Select(token => text[token.Offset..token.End])];
}
