using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Cli.Editing;

/// <summary>The entries of a shell, in a file that only the user can read. A line is an entry, with its line breaks escaped.</summary>
/// <param name="path">The file.</param>
/// <param name="warn">Reports that the file cannot be used. The shell then keeps its history in memory.</param>
internal sealed partial class HistoryFile(string path, Action<string> warn)
{
    public const int EntriesMax = 1_000;
    private const int EntryCharsMax = 20_000;

    private readonly List<string> _entries = [];
    private bool _hasFailed;

    /// <summary>The entries, the newest last.</summary>
    public IReadOnlyList<string> Entries => _entries;

    /// <summary>Reads the newest entries, and shortens a file that has many more.</summary>
    public void Load() => Try(() =>
    {
        var lines = File.Exists(path) ? File.ReadAllLines(path) : [];
        _entries.AddRange(lines.TakeLast(EntriesMax).Select(Unescape));
        if (lines.Length > 2 * EntriesMax)
        {
            Write(FileMode.Create, _entries);
        }
    });

    /// <summary>Adds an entry, unless it repeats the last one. As in bash, a space at its beginning keeps it out of the history.</summary>
    public void Add(string entry)
    {
        if (entry is [] or [' ', ..] or { Length: > EntryCharsMax } || entry == _entries.LastOrDefault())
        {
            return;
        }

        // Appending keeps the entries of other shells that run at the same time.
        _entries.Add(entry);
        Try(() => Write(FileMode.Append, [entry]));
    }

    private static string Escape(string entry) =>
        entry.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\n", @"\n", StringComparison.Ordinal);

    private static string Unescape(string line) => Escaped().Replace(line, static match => match.Value == @"\n" ? "\n" : @"\");

    [GeneratedRegex(@"\\[\\n]")]
    private static partial Regex Escaped();

    private void Write(FileMode mode, IEnumerable<string> entries)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = FileShare.ReadWrite };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        file.Write(Encoding.UTF8.GetBytes(string.Concat(entries.Select(static entry => Escape(entry) + '\n'))));
    }

    private void Try(Action access)
    {
        try
        {
            if (!_hasFailed)
            {
                access();
            }
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            _hasFailed = true;
            warn($"The history is not saved: {failed.Message}");
        }
    }
}
