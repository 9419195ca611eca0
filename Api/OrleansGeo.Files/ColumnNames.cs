using System.Text;

namespace OrleansGeo.Files;

/// <summary>
/// Finds the columns of a table by the names that people write: <c>First Name</c> is <c>first_name</c> or <c>firstName</c>.
/// </summary>
internal sealed class ColumnNames(FileTable table)
{
    /// <summary>The maximum length of a name in a file.</summary>
    public const int CharsMax = 1_000;

    private const int NameCharsMax = 63;
    private const string Percent = "_pct";
    private const string Accented = "àáâãäåąçćčďèéêëěęìíîïłñńňòóôõöøőřśšşťùúûüůűýÿźżž";
    private const string Unaccented = "aaaaaaacccdeeeeeeiiiilnnnooooooorssstuuuuuuyyzzz";

    private readonly ILookup<string, int> _exact = Index(table, static column => [column.Name, .. column.FormerNames]);
    private readonly ILookup<string, int> _loose = Index(table, static column => KeysOf([column.Name]));
    private readonly ILookup<string, int> _looseFormer = Index(table, static column => KeysOf(column.FormerNames));

    /// <summary>Returns the position of the column with this name; -1 if there is none, or if several are equally close.</summary>
    public int Find(string name)
    {
        if (Has(name))
        {
            return _exact[name].First();
        }

        if (name.Length > CharsMax || ToValid(name) is not { } valid)
        {
            return -1;
        }

        // A table with the columns change and change_pct gets "Change %" in the second.
        if (name.Contains('%', StringComparison.Ordinal) && _loose[KeyOf(WithSuffix(valid, Percent))].ToArray() is [var share])
        {
            return share;
        }

        var key = KeyOf(valid);
        var found = _exact.Contains(valid) ? _exact[valid] : _loose.Contains(key) ? _loose[key] : _looseFormer[key];
        return found.ToArray() is [var only] ? only : -1;
    }

    /// <summary>Returns whether a column has, or had, exactly this name.</summary>
    public bool Has(string name) => _exact.Contains(name);

    /// <summary>Returns a plain name for a column. A name in another script is replaced by the number of its field.</summary>
    public static string Propose(string name, int field) => ToValid(name) ?? $"column_{field + 1}";

    /// <summary>
    /// Returns a different name for each field. Of names that differ only in their signs, the shortest is kept and the others get a
    /// suffix, whatever their order.
    /// </summary>
    public static string[] Propose(IReadOnlyList<string> names)
    {
        string[] proposed = [.. names.Select(Propose)];
        var taken = proposed.ToHashSet(StringComparer.Ordinal);
        foreach (var same in Enumerable.Range(0, names.Count).ToLookup(field => proposed[field], StringComparer.Ordinal))
        {
            var number = 2;
            foreach (var field in same.OrderBy(one => names[one].Length).ThenBy(one => names[one], StringComparer.Ordinal).Skip(1))
            {
                proposed[field] = names[field].Contains('%', StringComparison.Ordinal) ? WithSuffix(same.Key, Percent) : same.Key;
                while (!taken.Add(proposed[field]))
                {
                    proposed[field] = WithSuffix(same.Key, $"_{number++}");
                }
            }
        }

        return proposed;
    }

    private static string WithSuffix(string valid, string suffix) => valid[..Math.Min(valid.Length, NameCharsMax - suffix.Length)] + suffix;

    private static ILookup<string, int> Index(FileTable table, Func<FileColumn, IEnumerable<string>> keys) => table.Columns.Index()
        .SelectMany(one => keys(one.Item), static (one, key) => (Key: key, one.Index))
        .ToLookup(static one => one.Key, static one => one.Index, StringComparer.Ordinal);

    // Returns null for a name in another script, and for one that has only signs.
    private static string? ToValid(string name)
    {
        var valid = new StringBuilder();
        var isGap = false;
        foreach (var c in name.Replace("ß", "ss", StringComparison.Ordinal))
        {
            var plain = Accented.IndexOf(char.ToLowerInvariant(c), StringComparison.Ordinal) is >= 0 and var at
                ? char.IsUpper(c) ? char.ToUpperInvariant(Unaccented[at]) : Unaccented[at]
                : c;
            if (char.IsAsciiLetterOrDigit(plain) || (plain is '_' or '-' && valid.Length > 0 && !isGap))
            {
                valid.Append(isGap && valid.Length > 0 ? "_" : "").Append(plain);
                isGap = false;
            }
            else if (char.IsLetterOrDigit(plain))
            {
                return null;
            }
            else
            {
                // Some systems store an accent as a character after its letter.
                isGap |= plain is not (>= '\u0300' and <= '\u036F');
            }
        }

        valid.Insert(0, valid.Length > 0 && char.IsAsciiDigit(valid[0]) ? "column_" : "");
        return valid.Length == 0 ? null : valid.ToString(0, Math.Min(valid.Length, NameCharsMax));
    }

    private static IEnumerable<string> KeysOf(IEnumerable<string> names) => names.Select(ToValid).OfType<string>().Select(KeyOf).Distinct();

    private static string KeyOf(string valid) => string.Concat(valid.Where(char.IsAsciiLetterOrDigit)).ToUpperInvariant();
}
