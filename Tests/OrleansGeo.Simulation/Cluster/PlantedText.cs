using System.Text;

namespace OrleansGeo.Simulation;

/// <summary>A text that only the nodes of some regions may store or log, in any form.</summary>
internal sealed class PlantedText
{
    private readonly byte[][] _storedForms;
    private readonly string[] _loggedForms;

    /// <summary>Plants a text. It has no zero byte, so the escapes of keys do not change it.</summary>
    /// <param name="owner">The name of the regions in a report.</param>
    /// <param name="text">The text.</param>
    /// <param name="regions">The regions.</param>
    public PlantedText(string owner, string text, ImmutableArray<string> regions)
    {
        Invariant.Holds(text.Length > 0 && !text.Contains('\0', StringComparison.Ordinal));
        (Owner, Regions) = (owner, regions);

        // An index on lower() folds the text, and a message shows a key in hexadecimal digits.
        string[] texts = [.. new[] { text, CaseFolding.Fold(text) }.Distinct(StringComparer.Ordinal)];
        _loggedForms = [.. texts, .. texts.Select(static one => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(one)))];
        _storedForms = Array.ConvertAll(_loggedForms, Encoding.UTF8.GetBytes);
    }

    public string Owner { get; }

    public ImmutableArray<string> Regions { get; }

    public bool IsIn(ReadOnlySpan<byte> stored)
    {
        foreach (var form in _storedForms)
        {
            if (stored.IndexOf(form) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    public bool IsIn(string line) => Array.Exists(_loggedForms, form => line.Contains(form, StringComparison.OrdinalIgnoreCase));
}
