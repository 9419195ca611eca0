using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using OrleansGeo.Api.Access;
using OrleansGeo.Security;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Silo.Deploy;

/// <summary>Issues a certificate with limited rights, from the authority of the Helm chart or of <see cref="DeployCommand"/>.</summary>
internal static class CertificateCommand
{
    /// <summary>Creates the command with its options.</summary>
    public static Command Make()
    {
        var name = new Option<string>("--name") { Description = "name of the client: letters, digits, '-' and '_'", Required = true };
        var grants = new Option<string[]>("--grant")
        {
            Description = $"right of the client: {Grant.Forms}; each right includes those before it. Can be given several times",
            Required = true,
        };
        var secrets = new Option<string>("--secrets")
        {
            Description = "the file with the secrets of the Helm chart, or the folder 'secrets' of 'geo-silo deploy'. "
                + "The certificate is written to clients/NAME, beside the file or in the folder",
            Required = true,
        };
        var days = new Option<int>("--days")
        {
            Description = "days until the certificate expires; it cannot be revoked before",
            DefaultValueFactory = static _ => 90,
        };
        var command = new Command("certificate", "issues a certificate with limited rights for a client of Orleans")
        {
            name, grants, secrets, days,
        };
        command.SetAction((parsed, _) => ExitCodes.OfAsync(() => Console.Out.WriteLineAsync(
            Run(parsed.GetValue(name)!, parsed.GetValue(grants)!, parsed.GetValue(secrets)!, parsed.GetValue(days)))));
        return command;
    }

    /// <summary>Runs the command, and returns the line to print.</summary>
    /// <exception cref="SiloRefusedException">An argument is invalid, or the folder cannot be used.</exception>
    public static string Run(string name, string[] grantTexts, string secrets, int days)
    {
        if (!ApiKey.IsName(name))
        {
            throw new SiloRefusedException($"--name {name} is invalid; it must be 1 to 63 letters, digits, '-' and '_'.");
        }

        var grants = string.Join(',', grantTexts);
        if (Array.Find(grants.Split(','), static text => !Grant.TryParse(text, out _)) is { } wrong)
        {
            throw new SiloRefusedException($"--grant {wrong} is invalid; it must be {Grant.Forms}.");
        }

        try
        {
            var (folder, end) = Issue(name, grants, secrets, days);
            return string.Create(CultureInfo.InvariantCulture, $"{folder} has tls.crt, tls.key and ca.crt: {grants}, valid until {end:u}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException)
        {
            throw new SiloRefusedException($"No certificate can be issued in {secrets}: {failure.Message}");
        }
    }

    private static (string Folder, DateTimeOffset End) Issue(string name, string grants, string secrets, int days)
    {
        var isFile = File.Exists(secrets);
        var (authority, authorityKey, trusted) = isFile ? AuthorityInFile(secrets) : AuthorityInFolder(secrets);
        var folder = new SecretFolder(Path.Combine(isFile ? Path.GetDirectoryName(secrets)! : secrets, "clients", name));
        if (File.Exists(folder["tls.crt"]))
        {
            throw new SiloRefusedException($"{folder["tls.crt"]} exists: delete this file to issue a new one, or choose another name.");
        }

        using var issuer = new CertificateAuthority(X509Certificate2.CreateFromPem(authority, authorityKey));
        var now = TimeProvider.System.GetUtcNow();
        var daysMax = (issuer.End - now).Days;
        if (days < 1 || days > daysMax)
        {
            throw new SiloRefusedException($"--days {days} is invalid; it must be 1 to {daysMax}, because the authority expires then.");
        }

        // An authority of the chart is valid only from the moment of its creation.
        var (start, end) = (issuer.Start > now.AddHours(-1) ? issuer.Start : now.AddHours(-1), now.AddDays(days));
        using var key = folder.ReplaceKey("tls.key");
        File.Delete(folder["ca.crt"]);
        folder.Create("ca.crt", () => trusted);
        folder.Create(
            "tls.crt", () => issuer.Issue(name, key, CertificateUses.Client, [], start, end, CertificateGrants.CreateExtension(grants)));
        return (folder[""], end);
    }

    private static (string Certificate, string Key, string Trusted) AuthorityInFolder(string secrets)
    {
        var path = Path.Combine(secrets, "authorities", "silos.crt");
        if (!File.Exists(path))
        {
            throw new SiloRefusedException(
                $"{path} does not exist: --secrets must be the secrets of the Helm chart, or the folder 'secrets' of 'geo-silo deploy'.");
        }

        return (File.ReadAllText(path), File.ReadAllText(Path.ChangeExtension(path, "key")), File.ReadAllText(path));
    }

    private static (string Certificate, string Key, string Trusted) AuthorityInFile(string secrets)
    {
        var silos = Child(Child(Child(new YamlSource(secrets).Load(), "secrets"), "authorities"), "silos");
        if (Child(silos, "certificate") is not YamlScalarNode { Value: { } own }
            || Child(silos, "key") is not YamlScalarNode { Value: { } key })
        {
            throw new SiloRefusedException($"{secrets} has no secrets.authorities.silos with a certificate and a key.");
        }

        return (own, key, $"{own.Trim()}\n{Child(silos, "alsoTrusted")}");

        static YamlNode? Child(YamlNode? node, string name) =>
            node is YamlMappingNode map && map.Children.TryGetValue(new YamlScalarNode(name), out var child) ? child : null;
    }
}
