using System.Diagnostics;
using System.Globalization;

namespace OrleansGeo.Benchmarks;

/// <summary>
/// Runs <see cref="FeedReaders"/> over REST in a second process of this program, so that their processor time can be shown apart. It
/// answers each command line with an empty line, and ends with its input.
/// </summary>
internal sealed class ReaderProcess : IAsyncDisposable
{
    public const string Argument = "feed-readers";
    private readonly Process _process;

    public ReaderProcess()
    {
        var host = Environment.ProcessPath!;
        string[] arguments = Path.GetFileNameWithoutExtension(host) == "dotnet"
            ? ["exec", typeof(ReaderProcess).Assembly.Location, Argument] : [Argument];
        _process = Process.Start(new ProcessStartInfo(host, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
    }

    /// <summary>The main method of the second process.</summary>
    public static async Task ServeAsync()
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
        while (await ReadAsync() is { } start)
        {
            var words = start.Split(' ');
            using var readers = await FeedReaders.StartAsync(client, new(words[0]), int.Parse(words[1], CultureInfo.InvariantCulture));
            Console.WriteLine();
            if (await ReadAsync() is { } changes)
            {
                await readers.FinishAsync(long.Parse(changes, CultureInfo.InvariantCulture));
                Console.WriteLine();
            }
        }

        // Reading the console blocks a thread, and the readers need those of the pool.
        static Task<string?> ReadAsync() =>
            Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public TimeSpan ProcessorTime()
    {
        _process.Refresh();
        return _process.TotalProcessorTime;
    }

    public Task StartAsync(Uri feed, int count) => AskAsync($"{feed} {count}");

    public Task FinishAsync(long changes) => AskAsync($"{changes}");

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private async Task AskAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        _ = await _process.StandardOutput.ReadLineAsync() ?? throw new BenchFailedException("the process of the readers has failed");
    }
}
