using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using OrleansGeo.Api.Access;

namespace OrleansGeo.Silo.Deploy;

/// <summary>Issues a certificate with limited rights, from the authority that <see cref="DeployCommand"/> created.</summary>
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
            Description = "the folder 'secrets' of 'geo-silo deploy'. The files are written to clients/NAME in it",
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
            var (folder, end) = new ClusterSecrets(new(secrets), TimeProvider.System).IssueLimited(name, grants, days);
            return string.Create(CultureInfo.InvariantCulture, $"{folder} has tls.crt, tls.key and ca.crt: {grants}, valid until {end:u}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException)
        {
            throw new SiloRefusedException($"No certificate can be issued in {secrets}: {failure.Message}");
        }
    }
}
