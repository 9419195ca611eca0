using System.Globalization;
using System.Text.RegularExpressions;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// The address of a database of PostgreSQL, with the meaning that it has for libpq. A parameter or variable that cannot have this meaning
/// is refused. Neither its text nor its errors show the password.
/// </summary>
internal sealed partial class SourceAddress
{
    public const string Form = "postgres://USER@HOST:PORT/DATABASE";

    private const string DefaultPort = "5432";

    // The parameters of a URL, with the variable that libpq reads for each, and the values that a move accepts if they are few.
    private static readonly (string Name, string Variable, string[] Values)[] s_parameters =
    [
        ("host", "PGHOST", []),
        ("port", "PGPORT", []),
        ("dbname", "PGDATABASE", []),
        ("user", "PGUSER", []),
        ("password", "PGPASSWORD", []),
        ("passfile", "PGPASSFILE", []),
        ("options", "PGOPTIONS", []),
        ("connect_timeout", "PGCONNECT_TIMEOUT", []),
        ("target_session_attrs", "PGTARGETSESSIONATTRS", ["any", "read-write", "primary"]),
        ("sslmode", "PGSSLMODE", ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]),
        ("sslrootcert", "PGSSLROOTCERT", []),
        ("sslcert", "PGSSLCERT", []),
        ("sslkey", "PGSSLKEY", []),
        ("sslnegotiation", "PGSSLNEGOTIATION", ["postgres", "direct"]),
        ("channel_binding", "PGCHANNELBINDING", ["disable", "prefer", "require"]),
        ("require_auth", "PGREQUIREAUTH", []),
        ("gssencmode", "PGGSSENCMODE", ["disable", "prefer"]),
    ];

    // With one of these, libpq would call another server, or accept fewer servers.
    private static readonly string[] s_refusedVariables =
    [
        "PGHOSTADDR", "PGSERVICE", "PGLOADBALANCEHOSTS", "PGREQUIRESSL", "PGREQUIREPEER", "PGSSLCRL", "PGSSLCRLDIR", "PGSSLCERTMODE",
        "PGSSLSNI", "PGSSLMINPROTOCOLVERSION", "PGSSLMAXPROTOCOLVERSION",
    ];

    private readonly Dictionary<string, string> _values;

    private SourceAddress(Dictionary<string, string> values, string home)
    {
        _values = values;
        var tls = new SourceTls(this, home);
        Servers = [.. ReadHosts().Select(server => tls.RoutesTo(server.Host, server.Port))];
    }

    /// <summary>For each host, the routes that libpq tries one after the other if the server refuses them.</summary>
    public ImmutableArray<ImmutableArray<SourceRoute>> Servers { get; }

    /// <summary>True if a standby is passed over for the next host.</summary>
    public bool NeedsPrimary => this["target_session_attrs"] is not (null or "any");

    /// <summary>The variables with which libpq has these parameters.</summary>
    public IEnumerable<(string Name, string Value)> Variables =>
        s_parameters.Where(one => _values.ContainsKey(one.Name)).Select(one => (one.Variable, _values[one.Name]));

    [GeneratedRegex(
        @"^postgres(ql)?://((?<user>[^:@/]*)(:(?<password>[^@/]*))?@)?"
        + @"((\[(?<host>[^\]]+)\]|(?<host>[^:,/?@\[\]]*))(:(?<port>\d+)|(?<port>))(,|(?=[/?]|$)))+?"
        + @"(/(?<dbname>[^?@]*))?(\?(?<query>.*))?$",
        RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex Url { get; }

    /// <summary>Returns the value of a parameter; null if it has none.</summary>
    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <summary>Reads a URL. What it leaves out comes from the variables of libpq, such as <c>PGPASSWORD</c>.</summary>
    public static SourceAddress Parse(string text, Func<string, string?> variable)
    {
        if (Url.Match(text) is not { Success: true, Groups: var url })
        {
            throw CommandFailedException.Usage($"SOURCE must have the form {Form}. In a password, write @ and / as %40 and %2F");
        }

        if (Array.Find(s_refusedVariables, name => variable(name) is [_, ..]) is { } refused)
        {
            throw CommandFailedException.Usage($"a move cannot follow the variable {refused}", $"unset {refused}");
        }

        string[] named = ["host", "port", "dbname", "user", "password"];
        (string Name, string? Value)[] given =
        [
            .. s_parameters.Select(one => (one.Name, variable(one.Variable))),
            .. named.Select(name => (name, Uri.UnescapeDataString(string.Join(',', url[name].Captures.Select(static one => one.Value))))),
            .. url["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(ParseParameter),
        ];
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in given.Where(static pair => !string.IsNullOrEmpty(pair.Value)))
        {
            values[name] = value!;
        }

        var home = variable("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        CheckValues(values);
        CheckPasswordFile(values.ContainsKey("password") ? null : values.GetValueOrDefault("passfile", Path.Combine(home, ".pgpass")));
        return new(values, home);
    }

    /// <summary>Removes the variables of libpq from this process. Npgsql would otherwise apply them to the target too.</summary>
    public static void ClearVariables()
    {
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(static name => name is ['P', 'G', ..]))
        {
            Environment.SetEnvironmentVariable(name, null);
        }
    }

    public override string ToString() =>
        $"{string.Join(',', Servers.Select(static routes => $"{routes[0].Host}:{routes[0].Port}"))}/{this["dbname"]}";

    private static void CheckValues(Dictionary<string, string> values)
    {
        if (!values.ContainsKey("host") || !values.ContainsKey("dbname"))
        {
            throw CommandFailedException.Usage($"SOURCE must name a host and a database: {Form}");
        }

        if (!ushort.TryParse(values.GetValueOrDefault("connect_timeout", "0"), NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            throw CommandFailedException.Usage("connect_timeout must be a number of seconds");
        }

        foreach (var (name, _, accepted) in s_parameters)
        {
            if (accepted is [.. var some, var last] && values.TryGetValue(name, out var value) && !accepted.Contains(value))
            {
                throw CommandFailedException.Usage($"{name} must be {string.Join(", ", some)} or {last}");
            }
        }
    }

    // libpq ignores a file that others can read, and Npgsql does not.
    private static void CheckPasswordFile(string? path)
    {
        const UnixFileMode OfOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        if (!OperatingSystem.IsWindows() && File.Exists(path) && (File.GetUnixFileMode(path) & ~OfOwner) != UnixFileMode.None)
        {
            throw CommandFailedException.Usage($"other users have access to the password file {path}", $"chmod 600 {path}");
        }
    }

    // The name of an unknown parameter is not shown: it may be the rest of a password that has a question mark.
    private static (string Name, string? Value) ParseParameter(string parameter) => parameter.Split('=', 2) switch
    {
        [var name, var value] when Array.Exists(s_parameters, one => one.Name == name) => (name, Uri.UnescapeDataString(value)),
        _ => throw CommandFailedException.Usage(
            $"SOURCE can have only these parameters: {string.Join(", ", s_parameters.Select(static one => one.Name))}"),
    };

    private IEnumerable<(string Host, int Port)> ReadHosts()
    {
        var (hosts, ports) = (this["host"]!.Split(','), (this["port"] ?? "").Split(','));
        if (hosts.Contains("") || (ports.Length > 1 && ports.Length != hosts.Length))
        {
            throw CommandFailedException.Usage("SOURCE must name each of its hosts, and either one port or one for each host");
        }

        foreach (var (index, host) in hosts.Index())
        {
            var text = ports[ports.Length == 1 ? 0 : index] is [_, ..] given ? given : DefaultPort;
            if (!ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port == 0)
            {
                throw CommandFailedException.Usage("the port of SOURCE must be between 1 and 65535");
            }

            yield return (host, port);
        }
    }
}
