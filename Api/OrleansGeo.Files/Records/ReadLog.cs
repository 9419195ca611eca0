namespace OrleansGeo.Files.Records;

/// <summary>The lines that one pass over a file has left out, and its notes for the user.</summary>
internal sealed class ReadLog
{
    private readonly SortedDictionary<SkipReason, SkippedLines> _skipped = [];
    private readonly OrderedDictionary<string, string> _notes = new(StringComparer.Ordinal);

    public IEnumerable<SkippedLines> Skipped => _skipped.Values;

    public IEnumerable<string> Notes => _notes.Values;

    public void Skip(SkipReason reason, long line, long count)
    {
        if (count > 0)
        {
            _skipped[reason] = _skipped.TryGetValue(reason, out var known)
                ? new(reason, known.Count + count, Math.Min(known.FirstLine, line))
                : new(reason, count, line);
        }
    }

    public void Add(ReadLog other)
    {
        foreach (var (reason, count, line) in other.Skipped)
        {
            Skip(reason, line, count);
        }

        foreach (var (subject, text) in other._notes)
        {
            Note(subject, text);
        }
    }

    public bool HasNote(string subject) => _notes.ContainsKey(subject);

    /// <summary>Adds a note, unless there is one about this subject.</summary>
    public void Note(string subject, string text) => _notes.TryAdd(subject, text);
}
