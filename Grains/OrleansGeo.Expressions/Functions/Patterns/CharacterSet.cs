using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>A set of code points, as sorted ranges that do not touch.</summary>
internal sealed class CharacterSet
{
    public static readonly CharacterSet Empty = new([]);
    public static readonly CharacterSet All = Empty.Complement();

    private const int LastCodePoint = 0x10FFFF;
    private const int LastWithCase = 0x1E943;

    private readonly List<(int First, int Last)> _ranges = [];

    public CharacterSet(IEnumerable<(int First, int Last)> ranges)
    {
        foreach (var (first, last) in ranges.Order())
        {
            if (_ranges.Count > 0 && first <= _ranges[^1].Last + 1)
            {
                _ranges[^1] = (_ranges[^1].First, Math.Max(last, _ranges[^1].Last));
            }
            else
            {
                _ranges.Add((first, last));
            }
        }
    }

    public int Count => _ranges.Sum(range => range.Last - range.First + 1);

    /// <summary>The code point of a set that has exactly one; else null.</summary>
    public int? Only => _ranges is [var (first, last)] && first == last ? first : null;

    /// <summary>The code points at which a range of the set, or a gap after one, begins.</summary>
    public IEnumerable<int> Edges => _ranges.SelectMany(static range => (int[])[range.First, range.Last + 1]);

    public static CharacterSet Of(int codePoint) => new([(codePoint, codePoint)]);

    /// <summary>Returns the matching characters of the basic plane.</summary>
    public static CharacterSet Where(Func<char, bool> matches) =>
        new(Enumerable.Range(0, 0x10000).Where(c => matches((char)c)).Select(c => (c, c)));

    public CharacterSet Union(CharacterSet other) => new(_ranges.Concat(other._ranges));

    public CharacterSet OnlyAscii() => new(Within(0, 0x7F));

    public CharacterSet Complement() => new(
        _ranges.Select(range => range.Last + 1).Prepend(0).Zip(_ranges.Select(range => range.First - 1).Append(LastCodePoint))
            .Where(gap => gap.First <= gap.Second));

    public bool Contains(int codePoint) =>
        ~_ranges.BinarySearch((codePoint, int.MaxValue)) is > 0 and var next && _ranges[next - 1].Last >= codePoint;

    public bool Overlaps(CharacterSet other)
    {
        for (int i = 0, j = 0; i < _ranges.Count && j < other._ranges.Count;)
        {
            var (a, b) = (_ranges[i], other._ranges[j]);
            if (a.First <= b.Last && b.First <= a.Last)
            {
                return true;
            }

            (i, j) = a.Last < b.Last ? (i + 1, j) : (i, j + 1);
        }

        return false;
    }

    public CharacterSet WithOtherCases(Collation? collation)
    {
        var members = Within(0, collation is { Locale: null } ? 0x7F : LastWithCase)
            .SelectMany(range => Enumerable.Range(range.First, range.Last - range.First + 1)).Where(Rune.IsValid);
        if (collation is { Locale: not null })
        {
            return Union(new(members.SelectMany(IcuClasses.CasesOf).Select(static other => (other, other))));
        }

        var cased = string.Concat(members.Select(char.ConvertFromUtf32));
        var (lower, upper) = (CodePoints.ToLower(cased), CodePoints.ToUpper(cased));
        return Union(new((lower + upper).EnumerateRunes().Select(rune => (rune.Value, rune.Value))));
    }

    /// <summary>Returns a pattern of .NET that matches one code point of the set, and never half of a surrogate pair.</summary>
    public string ToPattern()
    {
        var basic = string.Concat(Within(0, 0xD7FF).Concat(Within(0xE000, 0xFFFF)).Select(range => Units(range.First, range.Last)));
        List<string> choices = [basic.Length > 0 ? $"[{basic}]" : @"[^\u0000-\uFFFF]"];
        foreach (var (first, last) in Within(0x10000, LastCodePoint))
        {
            var (from, to) = (char.ConvertFromUtf32(first), char.ConvertFromUtf32(last));
            var (wholeFrom, wholeTo) = (from[0] + (from[1] == 0xDC00 ? 0 : 1), to[0] - (to[1] == 0xDFFF ? 0 : 1));
            if (wholeFrom <= wholeTo)
            {
                choices.Add($"[{Units(wholeFrom, wholeTo)}][{Units(0xDC00, 0xDFFF)}]");
            }

            choices.AddRange(new[] { from[0], to[0] }.Distinct().Where(high => high < wholeFrom || high > wholeTo).Select(high =>
                $"[{Units(high, high)}][{Units(high == from[0] ? from[1] : 0xDC00, high == to[0] ? to[1] : 0xDFFF)}]"));
        }

        return choices is [var single] ? single : $"(?:{string.Join('|', choices)})";
    }

    private static string Units(int first, int last) => first == last ? $@"\u{first:X4}" : $@"\u{first:X4}-\u{last:X4}";

    private IEnumerable<(int First, int Last)> Within(int first, int last) =>
        _ranges.Select(range => (First: Math.Max(range.First, first), Last: Math.Min(range.Last, last)))
            .Where(range => range.First <= range.Last);
}
