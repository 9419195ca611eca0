using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using OrleansGeo.Tests.Unit.Network;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>
/// The encoding of every store operation in version 1 of the format. Nodes and clients of different versions exchange these bytes. They
/// must decode to the values in the file and encode to the same bytes. <c>GEO_REWRITE=1</c> adds missing operations and changes nothing
/// else.
/// </summary>
public sealed class StoreGoldenTests
{
    private const int SamplesOfEach = 3;

    // Properties that were added after the first files were written, with the values that they have without their features.
    private static readonly string[] s_laterDefaults =
    [
        "Checks: []", "ColumnHistories: []", "Expiry: null", "FailureSqlState: null", "FormerNames: []", "Hidden: False",
        "HighestDroppedColumnId: 0", "KeepVersions: null", "PrimaryKeyName: null", "Sequence: null", "SqlType: null", "WithDrops: False",
        "Role: Index", "ForeignKeys: []",
    ];

    [Fact]
    public void Requests_and_answers_keep_their_binary_format()
    {
        var folder = Folder();
        Directory.CreateDirectory(folder);
        foreach (var operation in StoreSamples.Operations)
        {
            var file = Path.Combine(folder, operation.Name[..^"Async".Length] + ".txt");
            if (!File.Exists(file) && Environment.GetEnvironmentVariable("GEO_REWRITE") == "1")
            {
                File.WriteAllLines(file, Enumerable.Range(1, SamplesOfEach).SelectMany(seed =>
                {
                    var request = StoreSamples.Request(operation, new((ulong)seed));
                    var answer = StoreSamples.Answer(AnyStore.Make(new((ulong)seed)), request);
                    return Describe(request, answer);
                }));
            }

            Assert.True(File.Exists(file), $"{file} is missing: run this test with GEO_REWRITE=1");
            var lines = File.ReadAllLines(file);
            var samples = lines.Where(static line => line.StartsWith("request ", StringComparison.Ordinal)).Zip(
                lines.Where(static line => line.StartsWith("answer ", StringComparison.Ordinal)));
            Assert.Equal(lines, samples.SelectMany(static sample => Describe(Request(sample.First), Bytes(sample.Second.Split(' ')[1]))));
        }
    }

    // Describes the decoded values and the bytes of their new encoding.
    private static IEnumerable<string> Describe((StoreArea Area, byte[] Bytes) request, byte[] answer)
    {
        var sent = new RecordingStore { Answer = answer };
        var store = DispatchProxy.Create<IGeoStore, CapturingStore>();
        var captured = (CapturingStore)store;
        captured.Inner = sent;
        var answered = StoreSamples.Answer(store, request);
        return
        [
            $"request {(int)sent.Area} {Convert.ToHexStringLower(sent.Last!)}",
            .. captured.Arguments.Where(static argument => argument is not CancellationToken).SelectMany(Lines),
            $"answer {Convert.ToHexStringLower(answered)}",
            .. Lines(captured.Result),
        ];
    }

    private static string[] Lines(object? value) =>
    [
        .. AnyValue.Describe(value).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(static line => !s_laterDefaults.Contains(line.Trim())).Select(static line => "  " + line),
    ];

    private static (StoreArea Area, byte[] Bytes) Request(string line)
    {
        var words = line.Split(' ');
        return ((StoreArea)int.Parse(words[1], CultureInfo.InvariantCulture), Bytes(words[2]));
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex);

    private static string Folder([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "golden", "store-v1");

    /// <summary>Forwards every operation and keeps its arguments and result.</summary>
    public class CapturingStore : DispatchProxy
    {
        internal IGeoStore Inner { get; set; } = null!;

        internal IReadOnlyList<object?> Arguments { get; private set; } = [];

        internal object? Result { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Arguments = args!;
            var answer = targetMethod!.Invoke(Inner, args);
            Result = answer!.GetType().GetProperty(nameof(Task<>.Result))!.GetValue(answer);
            return answer;
        }
    }
}
