using static OrleansGeo.Testing.ResultText;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>Compares the results and effects of <see cref="RandomWrites"/> with those on a reference.</summary>
internal sealed class WriteComparison(Func<string, Task<List<string>>> reference)
{
    private const int StatementsPerSeed = 50;

    // A failed statement leaves gaps of another size in the sequences.
    private const string ResetSequences = "SELECT setval('p_id_seq', 2), setval('r_id_seq', 5)";

    private const string Contents =
        "SELECT 'p', * FROM p UNION ALL SELECT 'q', * FROM q UNION ALL SELECT 'r', * FROM r UNION ALL SELECT 's', * FROM s";

    private readonly List<string> _differences = [];
    private readonly List<string> _otherErrors = [];
    private int _total;
    private int _changed;

    /// <inheritdoc cref="RandomWrites.HasNewerMerge"/>
    public bool HasNewerMerge { get; init; }

    /// <summary>Runs the statements of one seed on empty tables, until one differs.</summary>
    /// <param name="random">The source of the statements.</param>
    /// <param name="run">Runs a statement, and discards its changes if it is told to.</param>
    /// <param name="describe">Returns the seed, and the configuration of the last statement.</param>
    public async Task CompareAsync(Prng random, Func<string, bool, Task<List<string>>> run, Func<string> describe)
    {
        var writes = new RandomWrites(random) { HasNewerMerge = HasNewerMerge };
        await reference("TRUNCATE p, q, r, s RESTART IDENTITY");
        for (var i = 0; i < StatementsPerSeed; i++, _total++)
        {
            var sql = writes.Next();
            var expected = await reference(sql);
            var mayPass = IsUndecided(expected) || (writes.MayPassKeys && Fails(expected, SqlStates.UniqueViolation));
            var (actual, description) = (await run(sql, mayPass), describe());
            if (!Agree(expected, actual, mayPass))
            {
                _differences.Add($"{description}: {Difference(sql, expected, actual)}");
                return;
            }

            _changed += Fails(expected) || expected[^1] == "changed 0" ? 0 : 1;
            if (Fails(expected) && !IsUndecided(expected) && Fails(actual) && StateOf(expected) != StateOf(actual))
            {
                _otherErrors.Add(Difference(sql, expected, actual));
            }

            if (Fails(expected))
            {
                Assert.Equal(await reference(ResetSequences), await run(ResetSequences, false));
            }

            (expected, actual) = (await reference(Contents), await run(Contents, false));
            if (!expected.SequenceEqual(actual))
            {
                _differences.Add($"{description}: after {Difference(sql, expected, actual)}");
                return;
            }
        }
    }

    public void AssertEqual()
    {
        Assert.True(_differences.Count == 0, string.Join('\n', _differences.OrderBy(text => text.Length).Take(5)));
        Assert.True(_changed > _total / 3, $"Only {_changed} of {_total} statements changed rows.");
        Assert.True(
            _otherErrors.Count <= _total / 50,
            $"{_otherErrors.Count} of {_total} statements reported another of their errors:\n{string.Join('\n', _otherErrors.Take(5))}");
    }

    // PostgreSQL moves divisions past their protection, and refuses some full joins. A plain execution can be too slow.
    private static bool IsUndecided(List<string> expected) =>
        Fails(expected, SqlStates.DivisionByZero, SqlStates.QueryCanceled, SqlStates.FeatureNotSupported);

    private static bool Agree(List<string> expected, List<string> actual, bool mayPass)
    {
        if (!Fails(expected) || IsUndecided(expected))
        {
            return Fails(expected) || expected.SequenceEqual(actual);
        }

        // If several rows fail, each side may report a different one. All generated statements are valid SQL.
        return Fails(expected, "2") && (Fails(actual, "2") || (mayPass && !Fails(actual)));
    }
}
