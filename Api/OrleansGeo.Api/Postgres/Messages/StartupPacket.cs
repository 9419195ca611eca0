using System.Text;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>A first message of a connection. It has no type byte.</summary>
internal abstract record StartupPacket
{
    /// <summary>The maximum length, as in PostgreSQL.</summary>
    public const int BytesMax = 10_000;

    /// <summary>The protocol 3.0.</summary>
    public const int Version = 3 << 16;

    private const int CancelCode = (1234 << 16) | 5678;
    private const int TlsCode = (1234 << 16) | 5679;
    private const int GssCode = (1234 << 16) | 5680;
    private const string ExtensionPrefix = "_pq_.";

    /// <summary>Parses the bytes after the length.</summary>
    /// <exception cref="ConnectionEndedException">The packet is invalid.</exception>
    public static StartupPacket Read(ReadOnlySpan<byte> bytes)
    {
        var body = new MessageBody(bytes);
        StartupPacket packet = body.ReadInt32() switch
        {
            CancelCode => new CancelRequest(body.ReadInt32(), body.ReadInt32()),
            TlsCode => new TlsRequest(),
            GssCode => new GssRequest(),
            var version when version >> 16 == Version >> 16 => ReadStartup(ref body, version),
            var version => throw new ConnectionEndedException(
                PostgresError.FeatureNotSupported,
                $"unsupported frontend protocol {version >>> 16}.{version & 0xffff}: server supports 3.0"),
        };
        if (body.Finish() is { } error)
        {
            throw new ConnectionEndedException(error);
        }

        return packet;
    }

    private static Startup ReadStartup(ref MessageBody body, int version)
    {
        var given = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        var extensions = ImmutableArray.CreateBuilder<string>();
        while (body.ReadString() is { Length: > 0 } name)
        {
            var value = body.ReadString();
            if (name.StartsWith(ExtensionPrefix, StringComparison.Ordinal))
            {
                extensions.Add(name);
            }
            else
            {
                given[name.ToLowerInvariant()] = value;
            }
        }

        given.Remove("user", out var user);
        given.Remove("database", out var database);
        given.Remove("options", out var options);
        if (string.IsNullOrEmpty(user))
        {
            body.Refuse("no user name specified in startup packet", PostgresError.InvalidAuthorization);
        }

        if (given.Remove("replication", out var replication))
        {
            RefuseReplication(replication, ref body);
        }

        // As in PostgreSQL, a parameter of its own overrides one in the options.
        var settings = ReadOptions(options ?? "", ref body).SetItems(given);
        var stored = QualifiedNames.PartOf(NameLength.Truncate(database is { Length: > 0 } ? database : user ?? ""));
        return new(user ?? "", stored, settings, version, extensions.ToImmutable());
    }

    // As in PostgreSQL, a boolean may be cut short while it stays unambiguous.
    private static void RefuseReplication(string value, ref MessageBody body)
    {
        if (Means("true") || Means("yes") || Means("on", lettersMin: 2) || value is "1" or "database")
        {
            body.Refuse("replication connections are not supported; read a change feed instead", PostgresError.FeatureNotSupported);
        }
        else if (!(Means("false") || Means("no") || Means("off", lettersMin: 2) || value is "0"))
        {
            body.Refuse($"invalid value for parameter \"replication\": {DatumText.Quote(value)}", PostgresError.InvalidParameterValue);
        }

        bool Means(string word, int lettersMin = 1) =>
            value.Length >= lettersMin && word.StartsWith(value, StringComparison.OrdinalIgnoreCase);
    }

    private static ImmutableSortedDictionary<string, string> ReadOptions(string options, ref MessageBody body)
    {
        var settings = ImmutableSortedDictionary<string, string>.Empty;
        var words = Split(options);
        for (var index = 0; index < words.Count; index++)
        {
            var word = words[index];
            var setting = word == "-c" && index + 1 < words.Count ? words[++index] : word is ['-', 'c' or '-', ..] ? word[2..] : "";
            if (setting.Split('=', 2) is not [{ Length: > 0 } name, var value])
            {
                body.Refuse($"invalid startup option {DatumText.Quote(words[index])}; use -c name=value", PostgresError.SyntaxError);
                break;
            }

            settings = settings.SetItem(name.Replace('-', '_').ToLowerInvariant(), value);
        }

        return settings;
    }

    // White space separates words, unless it follows a backslash.
    private static List<string> Split(string options)
    {
        var (words, word) = (new List<string>(), new StringBuilder());
        for (var index = 0; index <= options.Length; index++)
        {
            if (index < options.Length && !char.IsWhiteSpace(options[index]))
            {
                word.Append(options[options[index] == '\\' && index + 1 < options.Length ? ++index : index]);
            }
            else if (word.Length > 0)
            {
                words.Add(word.ToString());
                word.Clear();
            }
        }

        return words;
    }

    public sealed record TlsRequest : StartupPacket;

    public sealed record GssRequest : StartupPacket;

    public sealed record CancelRequest(int ProcessId, int Secret) : StartupPacket;

    /// <summary>Begins a session. The extensions are the options of the protocol that the client has asked for.</summary>
    public sealed record Startup(
        string User, string Database, ImmutableSortedDictionary<string, string> Settings, int ClientVersion,
        ImmutableArray<string> Extensions) : StartupPacket;
}
