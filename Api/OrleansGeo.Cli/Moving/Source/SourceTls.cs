using Npgsql;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// Turns libpq's <c>sslmode</c> into routes. Npgsql has modes of the same names, which accept more servers: libpq verifies the certificate
/// in every mode if it has a file of authorities, and trusts those of the system only with <c>sslrootcert=system</c>.
/// </summary>
internal sealed class SourceTls
{
    private const string SystemAuthorities = "system";

    private readonly SourceAddress _address;
    private readonly string _mode;
    private readonly string _folder;
    private readonly string? _authorities;

    /// <summary>Reads the parameters of an address, and looks for the default files in the user's home folder.</summary>
    public SourceTls(SourceAddress address, string home)
    {
        (_address, _folder) = (address, Path.Combine(home, ".postgresql"));
        _mode = address["sslmode"] ?? (TrustsSystem ? "verify-full" : "prefer");
        _authorities = TrustsSystem ? null : FindFile("sslrootcert", "root.crt");
    }

    private bool TrustsSystem => _address["sslrootcert"] == SystemAuthorities;

    /// <summary>Returns the routes to a host, in the order in which libpq tries them.</summary>
    public ImmutableArray<SourceRoute> RoutesTo(string host, int port)
    {
        var plain = new SourceRoute(_address, host, port, SslMode.Disable);
        var isSocket = host is ['/' or '@', ..];
        if (FindMistake(usesTls: !isSocket && _mode != "disable") is { } mistake)
        {
            throw CommandFailedException.Usage(mistake);
        }

        var tls = plain with
        {
            Mode = _authorities is null ? SslMode.Require : SslMode.VerifyCA,
            Authorities = _authorities,
            Certificate = FindFile("sslcert", "postgresql.crt"),
            Key = FindFile("sslkey", "postgresql.key"),
        };
        return _mode switch
        {
            _ when isSocket => [plain],
            "disable" => [plain],
            "allow" => [plain, tls],
            "prefer" => [tls, plain],
            "verify-full" => [tls with { Mode = SslMode.VerifyFull }],
            _ => [tls],
        };
    }

    private string? FindFile(string parameter, string name) =>
        (_address[parameter] ?? Path.Combine(_folder, name)) is var path && File.Exists(path) ? path : null;

    private string? FindMistake(bool usesTls) => _mode switch
    {
        not "verify-full" when TrustsSystem => "sslrootcert=system needs sslmode=verify-full",
        "disable" or "allow" or "prefer" when _address["sslnegotiation"] == "direct" =>
            "sslnegotiation=direct needs the sslmode require, verify-ca or verify-full",
        _ when !usesTls => null,
        "verify-ca" or "verify-full" when !TrustsSystem && _authorities is null =>
            $"sslmode={_mode} needs the file {_address["sslrootcert"] ?? Path.Combine(_folder, "root.crt")}. "
            + "Name the file of the authorities with sslrootcert, or trust those of this machine with sslrootcert=system",

        // Npgsql would trust this file in place of the system's authorities.
        _ when TrustsSystem && File.Exists(Path.Combine(_folder, "root.crt")) =>
            $"a move cannot use sslrootcert=system while {Path.Combine(_folder, "root.crt")} exists; name a file with sslrootcert",
        _ when (TrustsSystem || _authorities is not null) && File.Exists(Path.Combine(_folder, "root.crl")) =>
            $"a move cannot check the revoked certificates in {Path.Combine(_folder, "root.crl")}; rename that file for the move",
        _ => null,
    };
}
