using OrleansGeo.Tests.Deployment.Kubernetes;

namespace OrleansGeo.Tests.Deployment.Monitoring;

/// <summary>Tests the alert rules with the tool of Prometheus.</summary>
public sealed class AlertTests
{
    private static readonly string s_folder = Path.Combine(SourceTree.Root, "infra", "prometheus");

    [Fact]
    public void Alerts_fire_in_their_test_cases()
    {
        var (code, output, errors) = InstalledTool.Run(
            "promtool", ["test", "rules", Path.Combine(s_folder, "alerts-test.yaml")], "no alert rule was played");
        Assert.True(code == 0, output + errors);
    }

    [Fact]
    public void Every_alert_has_a_test_case_in_which_it_fires()
    {
        var rules = Assert.Single(Read("alerts.yaml").Items("groups")).Items("rules").Select(static rule => rule.Text("alert"));
        var fired = Read("alerts-test.yaml").Items("tests").SelectMany(static test => test.Items("alert_rule_test"))
            .Where(static moment => moment.Items("exp_alerts").Count > 0).Select(static moment => moment.Text("alertname"));
        Assert.Equal(rules.Order(StringComparer.Ordinal), fired.Distinct().Order(StringComparer.Ordinal));
    }

    private static YamlDotNet.RepresentationModel.YamlNode Read(string name) =>
        Assert.Single(Manifests.Parse(File.ReadAllText(Path.Combine(s_folder, name))));
}
