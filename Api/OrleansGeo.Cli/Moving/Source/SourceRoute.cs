using System.Globalization;
using Npgsql;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>One way to connect to one host of a <see cref="SourceAddress"/>. Npgsql and pg_dump both use it, without a fallback.</summary>
internal sealed record SourceRoute(SourceAddress Address, string Host, int Port, SslMode Mode)
{
    private const int TimeoutSecondsMax = 1_024;
    private const string Scram = "scram-sha-256";

    // libpq's names of the ways to sign in, and those of Npgsql.
    private static readonly Dictionary<string, string> s_methods = new(StringComparer.Ordinal)
    {
        ["password"] = "Password",
        ["md5"] = "MD5",
        ["gss"] = "GSS",
        ["sspi"] = "SSPI",
        [Scram] = "ScramSHA256",
        ["none"] = "None",
    };

    /// <summary>The file of the trusted authorities; null if the mode verifies nothing, or trusts those of the system.</summary>
    public string? Authorities { get; init; }

    /// <summary>The file of the client's certificate, or null.</summary>
    public string? Certificate { get; init; }

    /// <summary>The file of its key, or null.</summary>
    public string? Key { get; init; }

    /// <summary>The environment with which libpq takes this route. Unlike arguments, it is hidden from other users.</summary>
    public IEnumerable<(string Name, string Value)> Variables =>
    [
        .. Address.Variables,
        ("PGHOST", Host),
        ("PGPORT", Port.ToString(CultureInfo.InvariantCulture)),
        ("PGTARGETSESSIONATTRS", "any"),
        ("PGGSSENCMODE", "disable"),
        ("PGSSLMODE", Mode switch
        {
            SslMode.Disable => "disable",
            SslMode.Require => "require",
            SslMode.VerifyCA => "verify-ca",
            _ => "verify-full",
        }),
    ];

    /// <summary>Returns the settings of a connection that has the source's own defaults.</summary>
    public NpgsqlConnectionStringBuilder ToSettings()
    {
        var settings = DatabaseConnection.NewSettings();
        (settings.Host, settings.Port, settings.Database) = (Host, Port, Address["dbname"]);
        (settings.Username, settings.Password, settings.Passfile) = (Address["user"], Address["password"], Address["passfile"]);
        (settings.SslMode, settings.RootCertificate, settings.SslCertificate, settings.SslKey) = (Mode, Authorities, Certificate, Key);
        settings.SslNegotiation = Address["sslnegotiation"] == "direct" && Mode != SslMode.Disable
            ? SslNegotiation.Direct
            : SslNegotiation.Postgres;
        settings.ChannelBinding = Enum.Parse<ChannelBinding>(Address["channel_binding"] ?? "prefer", ignoreCase: true);
        settings.Options = Address["options"] ?? "";
        if (Address["connect_timeout"] is { } seconds)
        {
            settings.Timeout = Math.Min(int.Parse(seconds, CultureInfo.InvariantCulture), TimeoutSecondsMax);
        }

        var methods = Address["require_auth"]?.Split(',');
        try
        {
            settings.RequireAuth = methods is null ? null : string.Join(',', methods.Select(ToNpgsqlMethod));
        }
        catch (ArgumentException)
        {
            throw WrongMethods();
        }

        // Npgsql binds the channel only if the server chooses SCRAM, and would otherwise send the password.
        if (settings.ChannelBinding == ChannelBinding.Require)
        {
            if (methods is not null && !AllowsScram(methods))
            {
                throw CommandFailedException.Usage($"channel_binding=require needs {Scram}, which require_auth does not allow");
            }

            settings.RequireAuth = s_methods[Scram];
        }

        return settings;
    }

    private static bool AllowsScram(string[] methods) =>
        methods[0].StartsWith('!') ? !methods.Contains("!" + Scram) : methods.Contains(Scram);

    private static string ToNpgsqlMethod(string method) =>
        method.StartsWith('!') ? "!" + ToNpgsqlMethod(method[1..]) : s_methods.GetValueOrDefault(method) ?? throw WrongMethods();

    private static CommandFailedException WrongMethods() => CommandFailedException.Usage(
        "require_auth must be a list of the methods password, md5, gss, sspi, scram-sha-256 and none; "
        + "if one of them begins with \"!\", all must");
}
