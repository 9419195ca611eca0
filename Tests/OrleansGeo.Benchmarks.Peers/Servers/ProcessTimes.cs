using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>The processor time of processes and all their descendants, from <c>/proc</c>.</summary>
internal sealed class ProcessTimes(IReadOnlyCollection<int> processes)
{
    private const int TicksPerSecond = 100; // The same on all Linux systems.

    // Servers are at rest when they use less than this part of one core.
    private const double RestingCores = 0.2;
    private const int RestWaitSecondsMax = 60;

    /// <summary>Returns the processor time so far.</summary>
    public TimeSpan Total()
    {
        var all = Directory.EnumerateDirectories("/proc").Where(static folder => char.IsAsciiDigit(Path.GetFileName(folder)[0]))
            .Select(Read).OfType<Entry>().ToLookup(static one => one.Parent);
        var ticks = 0L;
        var open = new Stack<Entry>(all.SelectMany(static children => children).Where(one => processes.Contains(one.Id)));
        while (open.TryPop(out var next))
        {
            ticks += next.Ticks;
            foreach (var child in all[next.Id])
            {
                open.Push(child);
            }
        }

        return TimeSpan.FromSeconds((double)ticks / TicksPerSecond);
    }

    /// <summary>Waits until the processes have finished their work in the background, for at most a minute.</summary>
    public async Task WaitForRestAsync(CancellationToken cancellation)
    {
        for (var second = 0; second < RestWaitSecondsMax; second++)
        {
            var before = Total();
            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
            if ((Total() - before).TotalSeconds < RestingCores)
            {
                return;
            }
        }

        await Console.Error.WriteLineAsync(
            $"the servers are still busy after {RestWaitSecondsMax} s; the next figure may be too low", cancellation);
    }

    // The second field is the name in parentheses, which may contain spaces. A process may end at any time.
    private static Entry? Read(string folder)
    {
        try
        {
            var text = File.ReadAllText(Path.Combine(folder, "stat"));
            var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
            return new(Number(Path.GetFileName(folder)), Number(fields[1]), fields[11..15].Sum(static field => (long)Number(field)));
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>A process. Its ticks include those of descendants that have ended.</summary>
    private sealed record Entry(int Id, int Parent, long Ticks);
}
