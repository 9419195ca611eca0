using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.TestRunner;

/// <summary>
/// The results of a run that has not reached its end, so that the next run of the same tests on the same build continues it. Failures are
/// kept too: a test that has failed does not get a second chance.
/// </summary>
/// <param name="folder">The folder of this run. For each project it has the messages of the tests that have ended.</param>
internal sealed class Journal(string folder)
{
    private static readonly string[] s_seedVariables = ["GEO_SEED", "GEO_FACTOR"];

    /// <summary>Returns the journal of a selection. The build is deterministic, so its assemblies change only with the code.</summary>
    public static Journal OfThisBuild(Selection selection)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var seeds = string.Join(' ', s_seedVariables.Select(Environment.GetEnvironmentVariable));
        hash.AppendData(Encoding.UTF8.GetBytes($"{selection} {seeds}"));
        var assemblies = Checkout.TestProjects
            .SelectMany(static project => Directory.GetFiles(Path.GetDirectoryName(Checkout.AssemblyOf(project))!, "OrleansGeo.*.dll"));
        foreach (var assembly in assemblies.Order(StringComparer.Ordinal))
        {
            hash.AppendData(File.ReadAllBytes(assembly));
        }

        return new(Path.Combine(Checkout.Root, "artifacts", "interrupted-tests", Convert.ToHexStringLower(hash.GetHashAndReset())[..16]));
    }

    /// <summary>
    /// Gives <paramref name="results"/> the tests of a project that have ended before, and records those that end from now on. Returns the
    /// variables with which the test program leaves out the former.
    /// </summary>
    public ImmutableDictionary<string, string> Resume(string project, ProjectResults results, CancellationToken stop)
    {
        Directory.CreateDirectory(folder);
        var (messages, ids) = (Path.Combine(folder, $"{project}.jsonl"), Path.Combine(folder, $"{project}.ids"));
        if (File.Exists(messages))
        {
            results.Replay(File.ReadLines(messages));
            Console.WriteLine($"{project}: continuing an interrupted run, in which {results.Times.Count} tests have ended");
        }

        // An interruption cancels the running tests, so their results mean nothing.
        results.TestEnded = lines =>
        {
            if (!stop.IsCancellationRequested)
            {
                File.AppendAllLines(messages, lines);
            }
        };
        File.WriteAllLines(ids, results.ReplayedIds);
        return ImmutableDictionary<string, string>.Empty.Add("GEO_ENDED_TESTS", ids);
    }

    public void Delete() => Directory.Delete(folder, recursive: true);
}
