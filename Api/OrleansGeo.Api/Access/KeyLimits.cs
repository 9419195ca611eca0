using System.Globalization;

namespace OrleansGeo.Api.Access;

/// <summary>
/// The limits of an API key on each node, in addition to those for every caller. As text: <c>requests-per-second=100</c>,
/// <c>bytes-per-second=8MiB</c> or <c>open-transactions=20</c>. Null means that the key has no such limit.
/// </summary>
internal sealed record KeyLimits
{
    /// <summary>The text forms of limits.</summary>
    public const string Forms =
        "requests-per-second=NUMBER, bytes-per-second=SIZE or open-transactions=NUMBER, where a SIZE is a number of bytes or like 8MiB";

    private const string Requests = "requests-per-second";
    private const string Bytes = "bytes-per-second";
    private const string Transactions = "open-transactions";

    private static readonly (string Unit, int Shift)[] s_units = [("GiB", 30), ("MiB", 20), ("KiB", 10)];

    /// <summary>No limits.</summary>
    public static KeyLimits None { get; } = new();

    /// <summary>The requests per second.</summary>
    public int? RequestsPerSecond { get; private init; }

    /// <summary>The bytes per second of request bodies and responses.</summary>
    public long? BytesPerSecond { get; private init; }

    /// <summary>The number of open transactions.</summary>
    public int? OpenTransactions { get; private init; }

    /// <summary>Adds a limit. Returns null if the text is invalid, or if there is such a limit already.</summary>
    public KeyLimits? With(string text)
    {
        var parts = text.Split('=', 2);
        if (parts.Length < 2 || Parse(parts[1], parts[0] == Bytes) is not { } value || (parts[0] != Bytes && value > int.MaxValue))
        {
            return null;
        }

        return parts[0] switch
        {
            Requests when RequestsPerSecond is null => this with { RequestsPerSecond = (int)value },
            Bytes when BytesPerSecond is null => this with { BytesPerSecond = value },
            Transactions when OpenTransactions is null => this with { OpenTransactions = (int)value },
            _ => null,
        };
    }

    /// <summary>Returns the limits as in the key file, each after a space.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Text(Requests, RequestsPerSecond)}{Text(Bytes, BytesPerSecond)}{Text(Transactions, OpenTransactions)}");

    /// <summary>Returns a number of bytes with the largest unit that needs no fraction.</summary>
    internal static string Size(long bytes)
    {
        var (unit, shift) = s_units.FirstOrDefault(unit => bytes % (1L << unit.Shift) == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes >> shift}{unit}");
    }

    private static string Text(string name, long? value) =>
        value is not { } number ? "" : $" {name}={(name == Bytes ? Size(number) : number.ToString(CultureInfo.InvariantCulture))}";

    private static long? Parse(string text, bool isSize)
    {
        var (unit, shift) = isSize ? s_units.FirstOrDefault(unit => text.EndsWith(unit.Unit, StringComparison.Ordinal)) : default;
        var digits = text.AsSpan(0, text.Length - (unit?.Length ?? 0));
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0 && number <= long.MaxValue >> shift
                ? number << shift
                : null;
    }
}
