using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>The memory of a process, from <c>/proc</c>.</summary>
internal static class ProcessMemory
{
    /// <summary>Returns the physical memory; null if the process does not run.</summary>
    public static long? ResidentBytes(int process)
    {
        try
        {
            var line = File.ReadLines($"/proc/{process}/status").FirstOrDefault(IsResident);
            return line is null ? null : long.Parse(line["VmRSS:".Length..^"kB".Length], CultureInfo.InvariantCulture) << 10;
        }
        catch (IOException)
        {
            return null;
        }

        static bool IsResident(string line) => line.StartsWith("VmRSS:", StringComparison.Ordinal);
    }
}
