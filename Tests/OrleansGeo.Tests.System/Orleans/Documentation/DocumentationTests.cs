using System.Text;
using System.Text.RegularExpressions;
using OrleansGeo.Demo;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Membership.Postgres;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Orleans.Documentation;

/// <summary>
/// The shell commands of the documentation work when a reader pastes them into a shell, from the top of a page to its end. A line
/// <c># refused: 412 …</c> before a curl command names the status that it must get, and so does <c># 202 …</c> after it in its line. A line
/// <c># {…}</c> after it is in its answer. A block of text after a block that ends with psql is the output of that psql.
/// </summary>
public sealed partial class DocumentationTests(DemoFixture demo, PostgresFixture databases)
    : IClassFixture<DemoFixture>, IClassFixture<PostgresFixture>
{
    // Repeats what a slow machine may answer: a 503, a 504, and a 404 of a stale read. After a 504, a change may find that it is done.
    private const string Curl = """
        curl() {
          local status expected=$refused unknown= until=$((SECONDS + 60))
          refused=
          if [[ $* == */v1/events ]]; then # The stream never ends.
              grep -m 1 '^event: ' < <(command curl --noproxy '*' -sf --max-time 60 "$@" 2>/dev/null)
              return
          fi
          while true; do
            status=$(command curl --noproxy '*' -sS --max-time 60 --output "$answer" --write-out '%{http_code}' "$@") || true
            if [[ $status == ${expected:-2??} || ( $unknown && ( $status == 409 || $status$* == 404*DELETE* ) ) ]]; then
              cat "$answer"; return
            fi
            [[ $status == 50[34] || ( $status == 404 && $* == *Geo-Consistency* ) ]] && ((SECONDS < until)) || break
            [[ $status != 504 ]] || unknown=1
            sleep
          done
          printf '\ncurl %s\nanswered %s, not %s: %s\n' "$*" "$status" "${expected:-2xx}" "$(cat "$answer")" >&2
          return 1
        }
        shows() { grep -qF -- "$1" "$answer" || { printf '\nnot %s, but %s\n' "$1" "$(cat "$answer")" >&2; return 1; }; }

        """;

    // The client, as it was built with the tests.
    private const string Client = """
        geo() {
          local until=$((SECONDS + 60))
          until command dotnet exec "$built/OrleansGeo.Cli.dll" "$@" 2>"$answer"; do
            grep -q 'Try again' "$answer" && ((SECONDS < until)) || { printf '\ngeo %s\n%s' "$*" "$(cat "$answer")" >&2; return 1; }
            sleep
          done
        }

        """;

    // Only calls of the demo are run. A command whose output is shown may be repeated, because a lease may not be at home yet.
    private const string Psql = """
        psql() {
          [[ $2 == 127.0.0.1 ]] || return 0
          local until=$((SECONDS + 60))
          query=("$@") input=$(cat)
          until command psql -X -w -v ON_ERROR_STOP=1 -v VERBOSITY=verbose "$@" <<<"$input" >"$answer" 2>&1; do
            grep -qE ':  (57P03|40001):' "$answer" && ((SECONDS < until)) || { printf '\npsql %s\n%s' "$*" "$(<"$answer")" >&2; return 1; }
            sleep
          done
        }
        prints() {
          local expected=$(cat) until=$((SECONDS + ${patience:-60}))
          until [[ $(sed 's/ *$//' "$answer") == "$expected" ]]; do
            ((SECONDS < until)) || { printf '\npsql %s\nprinted\n%s' "${query[*]}" "$(<"$answer")" >&2; return 1; }
            sleep
            psql "${query[@]}" <<<"$input"
          done
        }

        """;

    // Instead of publishing, which takes long, a page gets the program that was built with the tests. A node runs until it has started.
    private const string Silo = """
        dotnet() { [[ $1 != publish ]] || { [[ -e $root/$2 ]] && mkdir -p "${6%/*}" && ln -sfn "$built" "$6"; }; }
        geo-silo() {
          [[ $1 != dev && $1 != demo ]] || return 0 # They run until Ctrl-C. ServerToolTests start them.
          [[ $1 == run ]] || { command geo-silo "$@"; return; }
          local until=$((SECONDS + 60))
          (exec geo-silo "$@") >node.log 2>&1 &
          until grep -q 'has started' node.log; do
            kill -0 $! && ((SECONDS < until)) || { cat node.log >&2; return 1; }
            sleep
          done
          kill -KILL $!
        }

        """;

    private const string Heal = """
        curl -X DELETE localhost:7100/v1/demo/faults
        until curl localhost:7100/v1/cluster/health; do sleep; done
        """;

    // Commands that prepare the situation of a section, such as a lost region, before its own commands run.
    private static readonly Dictionary<string, string> s_before = new(StringComparer.Ordinal)
    {
        ["Clients with limited rights"] = """
            echo '{image: "geo:1", host: geo, regions: [{name: r, zones: [r-a, r-b, r-c], pods: 10.1.0.0/16, postgres: {host: pg}}]}' >c.yml
            geo-silo deploy c.yml --out geo-cluster --helm
            cp geo-cluster/secrets/helm.yaml secrets.yaml
            """,
        ["Start nodes by hand"] = "mkdir by-hand && cd by-hand",
        ["A region that will not come back"] = """
            curl localhost:7100/v1/demo/faults -H 'Content-Type: application/json' -d '{"crash": {"region": "us-east1"}}'
            until curl localhost:7104/v1/survival | grep 'drop their region by force'; do sleep; done
            """,
        ["Nodes that will not come back"] = Heal + """

            curl localhost:7100/v1/demo/faults -H 'Content-Type: application/json' -d '{"crash": {"node": "n4"}}'
            curl localhost:7100/v1/demo/faults -H 'Content-Type: application/json' -d '{"crash": {"node": "n5"}}'
            until curl localhost:7107/v1/survival | grep 'drop their region by force'; do sleep; done
            """,
        ["Back up and restore"] = """
            geo-silo init --cluster-file cluster.json --seed n1=us-east1/us-east1-a
            geo-silo init --cluster-file cluster.json --clustering 'us-east1=…' --clustering 'us-west1=…' --clustering 'europe-west1=…'
            """,
    };

    // Commands that undo what a page has done to the nodes, because all pages share the demo.
    private static readonly Dictionary<string, string> s_after = new(StringComparer.Ordinal)
    {
        ["docs/operations.md"] = "curl -X DELETE localhost:7100/v1/nodes/n9/decommission",
        ["docs/recovery.md"] = """
            curl -X DELETE localhost:7100/v1/demo/faults
            curl -X DELETE localhost:7107/v1/nodes/n4/decommission
            curl -X DELETE localhost:7107/v1/nodes/n5/decommission

            """ + Heal,
    };

    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    /// <summary>The pages with commands that can be run.</summary>
    public static TheoryData<string> Pages =>
        [.. DocumentedCommands.Pages.Where(static page => Blocks(SourceTree.Read(page)).Any())];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Commands_of_a_page_work_from_top_to_bottom(string page)
    {
        using (var client = new DemoClient())
        {
            var stop = TestContext.Current.CancellationToken;
            await Movr.EnsureAsync(demo.Host, client, stop);
            foreach (var (path, json) in new[]
            {
                ("", """{"name":"shop","primaryRegion":"us-east1","regions":["us-east1","us-west1","europe-west1"]}"""),
                ("/shop/tables", """{"name":"orders","primaryKey":["id"],"columns":[{"name":"id","type":"string"}]}"""),
                ("/shop/tables", """
                    {"name":"parcels","primaryKey":["id"],"columns":[{"name":"id","type":"string"},{"name":"weight","type":"int64"}]}
                    """),
                ("/shop/tables/orders/rows", """{"id":"abc"}"""),
            })
            {
                await client.CreateAsync(demo.Host.Url, "/v1/databases" + path, json, stop);
            }
        }

        var (code, said) = await RunAsync($"{SourceTree.Read(page)}\n```sh\n{s_after.GetValueOrDefault(page, ":")}\n```\n");
        await demo.HealAsync();
        Assert.True(code == 0, $"{page}: {said}");
    }

    [Theory]
    [InlineData("curl localhost:7100/v1/cluster", true)]
    [InlineData("curl localhost:7100/v1/clusters\ncurl localhost:7100/v1/cluster", false)]
    [InlineData("X=$(curl localhost:7100/v1/clusters | cat)", false)]
    [InlineData("# refused: 404\ncurl localhost:7100/v1/clusters", true)]
    [InlineData("# refused: 404\ncurl localhost:7100/v1/cluster", false)]
    [InlineData("# refused: 404\ncurl localhost:7100/v1/clusters\ncurl localhost:7100/v1/clusters", false)]
    [InlineData("curl localhost:7100/v1/cluster    # 200, with its id", true)]
    [InlineData("curl localhost:7100/v1/cluster    # 202, with its id", false)]
    [InlineData("curl localhost:7109/v1/cluster\n# {\"node\":\"n9\"}", false)]
    [InlineData("curl localhost:7100/v1/demo/faults\n# {\"crashed\":[],\"paused\":[],\"partitions\":[],\"clocks\":{}}", true)]
    [InlineData("geo-silo key --name a --grant observe", true)]
    [InlineData("geo-silo key --name a --grant observer", false)]
    [InlineData("geo-silo run --name a --http-port 1", false)]
    [InlineData("geo nodes", true)]
    [InlineData("geo db show nothing", false)]
    [InlineData("psql -h localhost -p 7500 postgres -c 'SELECT 1'", true)]
    [InlineData("psql -h localhost -p 7509 postgres <<'SQL'\nSELECT nothing;\nSELECT 1;\nSQL", false)]
    [InlineData("psql -h localhost -p 7507 postgres -At -c 'SELECT gateway_region()'\n```\n\n```text\neurope-west1", true)]
    [InlineData("patience=0\npsql -h localhost -p 7504 postgres -At -c 'SELECT gateway_region()'\n```\n\n```text\neurope-west1", false)]
    [InlineData("./geo demo", true)]
    [InlineData("./geodemo", false)]
    public async Task A_command_that_does_not_work_is_reported(string commands, bool isGood)
    {
        var (code, said) = await RunAsync($"# Page\n```sh\n{commands}\n```\n");
        Assert.True(isGood == (code == 0), said);
    }

    [Fact]
    public void Every_command_that_is_not_run_is_listed_with_its_reason()
    {
        var found = new HashSet<CommandNotRun>();
        foreach (var command in DocumentedCommands.Pages.SelectMany(DocumentedCommands.OfPrograms))
        {
            var listed = DocumentedCommands.NotRun.FirstOrDefault(listed => command.StartsWith(listed.Text, StringComparison.Ordinal));
            Assert.True(listed is not null, $"no test runs '{command}': add it to {nameof(DocumentedCommands)} with the reason");
            found.Add(listed);
            var file = listed.File is { } path ? SourceTree.Read($"Tests/{path}") : "";
            Assert.Contains(listed.Proof, file, StringComparison.Ordinal);
            var options = command.StartsWith("./geo ", StringComparison.Ordinal) ? Option().Matches(command).ToList() : [];
            Assert.All(options, option => Assert.Contains(option.Value, file + SourceTree.Read("geo"), StringComparison.Ordinal));
        }

        Assert.Equal(DocumentedCommands.NotRun, DocumentedCommands.NotRun.Where(found.Contains));
    }

    private async Task<(int Code, string Output)> RunAsync(string page)
    {
        var script = new StringBuilder($$"""
            set -euo pipefail
            exec </dev/null
            root='{{SourceTree.Root}}' built='{{Path.GetDirectoryName(GeoSiloProcess.Program)}}' refused=
            export HOME=$(mktemp -d)
            export PATH=$HOME/.local/bin:$PATH
            trap 'rm -rf "$HOME"' EXIT
            cd "$HOME"
            answer=$HOME/answer
            export GEO_URL=127.0.0.1:{{demo.Host.Url.Port}}
            KEY=unused
            ln -s "$root/infra" .
            sleep() { command sleep "${1:-0.1}"; }

            """);
        script.Append(Curl);
        foreach (var program in DocumentedCommands.NotRun.Select(static command => command.Text.Split(' ')[0]).Distinct())
        {
            script.Append($"{program}() {{ :; }}\n");
        }

        script.Append(Silo).Append(Client).Append(Psql);

        // Every page assumes that geo-silo is installed as the first commands for operators do it.
        var last = "";
        foreach (var (section, commands) in Blocks(SourceTree.Read("docs/install.md")).Take(1).Concat(Blocks(page)))
        {
            var before = section == last ? "" : s_before.GetValueOrDefault(section, "");
            script.Append(Here($"{before}\n{commands}\n"));
            last = section;
        }

        using var shell = new Shell(script.ToString());
        return (await shell.EndAsync(), shell.Output);
    }

    // Replaces the addresses, ports and databases of the documentation by those of this test.
    private string Here(string commands)
    {
        var here = NodePort().Replace(commands, static at => $"{at.Groups[1].Value} {FreePorts.Next()}");
        here = Address().Replace(here, at => $"127.0.0.1:{demo.Host.Url.Port + int.Parse(at.Groups[1].Value)}");
        here = SqlAddress().Replace(here, at => $"psql -h 127.0.0.1 -p {demo.Host.SqlAddress.Port + int.Parse(at.Groups[1].Value)}");
        here = Database().Replace(here, at =>
            $"'{at.Groups[1].Value}{databases.Servers[Math.Max(0, Array.IndexOf(s_regions, at.Groups[2].Value))].ConnectionString}'");
        Assert.DoesNotMatch("localhost|://(?!127\\.0\\.0\\.1:)", here); // Only servers of this test are called.
        return Answer().Replace(Status().Replace(Refused().Replace(here, "refused=$1"), "refused=$2\n$1"), "shows '$1'");
    }

    // Returns the blocks of commands, and the curl and init commands in sentences, each with the title of its section.
    private static IEnumerable<(string Section, string Commands)> Blocks(string page)
    {
        var section = "";
        foreach (Match match in Part().Matches(page))
        {
            section = match.Groups["section"] is { Success: true } title ? title.Value : section;
            if (match.Groups["commands"] is { Success: true } commands)
            {
                var output = match.Groups["output"];
                var isShown = output.Success && commands.Value.Split('\n')[^1].StartsWith("psql -h localhost ", StringComparison.Ordinal);
                yield return (section, isShown ? $"{commands.Value}\nprints <<'OUTPUT'\n{output.Value}\nOUTPUT" : commands.Value);
            }
        }
    }

    [GeneratedRegex("""
        (?msx)
        ^(?<indent>\ *)```sh\n (?<commands>.*?) \n\k<indent>```$ (\n\n```text\n (?<output>.*?) \n```$)?
        | ^(?<indent>\ *)```\w*\n .*? \n\k<indent>```$
        | ^\#+\ (?<section>[^\n]*)$
        | `(?<commands>(curl|geo-silo\ init\ --cluster-file)\ [^`]+)`
        """)]
    private static partial Regex Part();

    [GeneratedRegex("--[a-z-]+")]
    private static partial Regex Option();

    [GeneratedRegex("(--(?:silo|gateway|http)-port) [0-9]+")]
    private static partial Regex NodePort();

    [GeneratedRegex("(?:localhost|(?<=//)127\\.0\\.0\\.1|https://geo\\.example):710([0-9])")]
    private static partial Regex Address();

    [GeneratedRegex("psql -h localhost -p 750([0-9])")]
    private static partial Regex SqlAddress();

    [GeneratedRegex("'(([a-z0-9-]+)=)?(?:Host=[^']*|…)'")]
    private static partial Regex Database();

    [GeneratedRegex("(?m)^# refused: ([0-9]{3}).*$")]
    private static partial Regex Refused();

    [GeneratedRegex("(?m)^(curl .*) # ([0-9]{3})\\b.*$")]
    private static partial Regex Status();

    [GeneratedRegex("(?m)^# (\\{.*\\})$")]
    private static partial Regex Answer();

    private sealed class Shell(string script)
        : ProductProcess("shell", new("/bin/bash", ["-c", script]), TimeSpan.FromMinutes(3));
}
