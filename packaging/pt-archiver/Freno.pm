package Freno;

# Has pt-archiver ask freno before it reads the rows of a chunk:
#
#   FRENO_URL=http://freno.example.com:9777 FRENO_STORE=main1 \
#   PERL5LIB=/directory/of/this/file pt-archiver --source h=…,D=…,t=…,m=Freno …
#
# FRENO_URL            where freno answers, by default http://localhost:9777; separate the nodes of a group with commas.
#                      With "off", the tool writes without asking, as in tests
# FRENO_STORE          the store that is written to; if there are several, separated with commas, all must accept writes
# FRENO_APP            the name to ask with, by default pt-archiver
# FRENO_TOKEN          the token, if freno wants a login
# FRENO_LONGEST_WAIT   ends pt-archiver when a wait takes longer, in seconds
# FRENO_PRIORITY       "low" lets other apps go first
#
# No transaction is open while it waits, and pt-archiver acts on no row that was read before a wait. No answer means wait.

use strict;
use warnings;
use feature 'state';

use DBI ();
use HTTP::Tiny;
use JSON::PP    ();
use List::Util  qw(min);
use POSIX       qw(ceil);
use Time::HiRes qw(sleep clock_gettime CLOCK_MONOTONIC);

our $VERSION = '2.0.0';

# The transactions of a chunk share an answer for this long. Where freno gives no turns, small chunks do so, too.
use constant SECONDS_VALID => 0.1;

use constant SECONDS_TO_ANSWER    => 2;
use constant SECONDS_PER_QUESTION => 3;
use constant SECONDS_TO_END_TURN  => 0.5;

# Prevents a busy loop if a node answers NO_TURN without waiting.
use constant SECONDS_BETWEEN_TURN_REQUESTS => 0.05;

# A shorter wait for a turn is normal, and prints nothing.
use constant SECONDS_TO_WARN_OF_NO_TURN => 30;

# Process ids repeat across hosts and containers.
my $PROCESS_TOKEN = sprintf '%08x%08x', rand 2**32, time;

# Reads the environment. Other tools can ask with this, too: see osc.pm.
sub for_app {
    my ( $class, $app ) = @_;
    my @nodes  = grep { length } split /[,\s]+/, $ENV{FRENO_URL}   || 'http://localhost:9777';
    my @stores = grep { length } split /[,\s]+/, $ENV{FRENO_STORE} || '';
    $app = $ENV{FRENO_APP} || $app;
    die "freno: an app's name has no slash: '$app'\n" if $app =~ m{/};
    die "FRENO_STORE must name the store that is written to, such as main1\n" unless @stores;
    for (@stores) {
        next if m{^([^/]+/)?[^/]+$};
        die "freno: a store has a name such as main1 or postgresql/orders: '$_'\n";
    }
    my $is_off = ( $ENV{FRENO_URL} // '' ) =~ /\A\s*off\s*\z/;
    for (@nodes) {
        next if $is_off || m{^https?://[^/]};
        die "FRENO_URL has no address such as http://freno.example.com:9777: '" . s/.*@//r . "'\n";
    }
    my $token   = ( $ENV{FRENO_TOKEN} || '' ) =~ s/\s+//gr;
    my %headers = $token ? ( Authorization => "Bearer $token" ) : ();
    return bless {
        app    => $app,
        is_off => $is_off,
        nodes  => [ map { s{/+$}{}r } @nodes ],
        stores => [ sort @stores ],               # tools that took turns in different orders could block each other
        http   => HTTP::Tiny->new(
            agent           => "freno-client/$VERSION ",
            default_headers => \%headers,
            max_redirect    => 0,
            proxy           => undef,
            http_proxy      => undef,
            https_proxy     => undef,
            verify_SSL      => 1,
        ),
        understood     => {},
        told           => '',
        valid_until    => 0,
        reusable_until => 0,
        turns          => {},    # by store: until when the next chunk can reuse the turn that the tool holds
    }, $class;
}

# pt-archiver has no hook between a commit and the next SELECT. DBI calls these before it does the same.
sub new {
    my ( $class, %args ) = @_;
    my $self = $class->for_app('pt-archiver');

    # With m=Freno in --dest, too, it is the reading from --source that has to wait. pt-archiver connects to that first.
    my ($source) = grep { defined } @{ $args{dbh}{Driver}{ChildHandles} };
    @$self{qw(source options sleep_coef)} = ( $source, $args{OptionParser}, $args{OptionParser}->get('sleep-coef') );
    $source->{Callbacks} = {
        ChildCallbacks => {
            execute => sub { $self->_before_select if $_[0]{Statement} =~ /^\s*SELECT\b.*\bFROM\b/si; return },
            fetchrow_arrayref => sub { return $self->_before_row( $_[0] ) },
        },
        commit => sub { $self->{in_transaction} = 0; return },
        rollback => sub { $self->{in_transaction} = 0; $self->{rolled_back} = 1; return },
    };
    return $self;
}

# The clock of the machine can be set back.
sub _now { return clock_gettime(CLOCK_MONOTONIC) }

# Waits, unless an answer is still valid. After a deadlock, pt-archiver repeats a row that it has read before.
sub _before_select {
    my ($self) = @_;
    my ( $dbh, $options ) = @$self{qw(source options)};
    $options->set( 'sleep-coef', $self->{sleep_coef} );
    if ( _now() >= $self->{reusable_until} && !$self->{rolled_back} ) {
        if ( $self->{in_transaction} ) {
            pt_archiver::commit( $options, 1 );    # at the destination first, then here
        }
        elsif ( !$dbh->{AutoCommit} ) {
            $dbh->commit;                          # it has looked at the table
        }

        # pt-archiver's own handler only has it end after the next row. Nothing is open now, so it can end at once.
        local @SIG{qw(HUP INT TERM)} = ( sub { print STDERR "Exiting on SIG$_[0].\n"; exit } ) x 3;

        # The time of a SELECT would include the wait, and pt-archiver would pause for a multiple of it.
        $options->set( 'sleep-coef', undef ) if $self->wait_for_permission;
        $self->{valid_until}    = _now() + SECONDS_VALID;
        $self->{reusable_until} = min( $self->{valid_until}, values %{ $self->{turns} } );
    }
    $self->{rolled_back}    = 0;
    $self->{is_first_row}   = 1;
    $self->{in_transaction} = !$dbh->{AutoCommit};
    return;
}

# Where a chunk has several transactions, each needs an answer. After a refusal, the chunk ends here: pt-archiver reads its
# other rows again, with the next SELECT.
sub _before_row {
    my ( $self, $sth ) = @_;
    return if delete $self->{is_first_row} || $self->{in_transaction};
    if ( _now() >= $self->{valid_until} ) {
        if ( $self->refusal ) {
            $sth->finish;
            undef $_;    # has DBI return this instead of a row
            return;
        }
        $self->{valid_until} = _now() + SECONDS_VALID;
    }
    $self->{in_transaction} = !$self->{source}{AutoCommit};
    return;
}

# Returns when the tool may write its next chunk to all stores: whether that took long.
sub wait_for_permission {
    my ($self) = @_;
    my $most   = $ENV{FRENO_LONGEST_WAIT} // '';
    my $began  = _now();
    my $end    = $began + ( $most eq '' ? 'inf' : $most );

    # The request to the first store ends the turn there. A turn on another store would block others during that wait.
    delete $self->{turns}{ $self->{stores}[0] };
    $self->end_turns;
    my $is_first = 1;
    my $lacks_turn_since;
    while (1) {
        my $asked = _now();
        my $wait  = min( SECONDS_PER_QUESTION, $end - $asked );

        # The last check is a plain one: the lack of a turn alone must not end the tool.
        my $refusal = $wait > 0 ? $self->_take_turns($wait) : $self->refusal;
        last unless $refusal;
        my $lacks_turn = ( $refusal->{Reason} || '' ) eq 'NO_TURN';
        if ($lacks_turn) {
            $lacks_turn_since //= $asked;
            _print_once(
                "$self->{app} has had no turn on $refusal->{store} for " . SECONDS_TO_WARN_OF_NO_TURN . ' seconds' )
              if _now() - $lacks_turn_since >= SECONDS_TO_WARN_OF_NO_TURN;
        }
        else {
            $self->end_turns;
        }
        if ( $wait <= 0 ) {
            $self->_tell($refusal);
            die "freno: $self->{app} gives up after $ENV{FRENO_LONGEST_WAIT} s\n";
        }
        _keep_connections();

        # A first refusal that comes early is retried at once, perhaps on the next node.
        if ( !$is_first || _now() >= $asked + $wait ) {
            $self->_tell($refusal) unless $lacks_turn;
            my $pause = min( $asked + ( $lacks_turn ? SECONDS_BETWEEN_TURN_REQUESTS : 1 ), $end ) - _now();
            sleep $pause if $pause > 0;    # freno answers at once
        }
        $is_first = 0;
    }
    $self->_tell;
    return !$is_first || _now() > $began + SECONDS_VALID;
}

# Asks for a turn on each store where the tool holds none yet, and returns the first refusal.
sub _take_turns {
    my ( $self, $wait ) = @_;
    my %allowed_at;
    for my $store ( grep { !$self->{turns}{$_} } @{ $self->{stores} } ) {
        my $answer = $self->_ask( $store, $wait );
        return $answer if $answer->{status} != 200;
        $allowed_at{$store} = _now();
        $self->{turns}{$store} = _now() + $answer->{TurnReuseMillis} / 1000 if defined $answer->{TurnReuseMillis};
    }

    # A store can fall behind while the tool waits for the next store.
    my $refusal =
      $self->_first_refusal( grep { _now() > ( $allowed_at{$_} // 0 ) + SECONDS_VALID } @{ $self->{stores} } );

    # With Foresight, a store that paces its jobs often refuses a plain check for a moment. The tool keeps its turns.
    $refusal->{Reason} = 'NO_TURN' if $refusal && ( $refusal->{Reason} || '' ) eq 'THRESHOLD_AHEAD';
    return $refusal;
}

# Ends the turns that the tool holds, so that other workers need not wait for them. Never fails.
sub end_turns {
    my ($self) = @_;
    $self->{http}->timeout(SECONDS_TO_END_TURN);
    for my $store ( keys %{ $self->{turns} } ) {
        $self->{http}->get( $self->{nodes}[0] . $self->_check_path($store) . "?worker=$PROCESS_TOKEN-$$&done" );
    }
    $self->{turns} = {};
    return;
}

# A server closes connections that are idle for long. If one is lost, the tool itself notices when it uses it.
sub _keep_connections {
    my %drivers = DBI->installed_drivers;
    for my $dbh ( grep { $_ && $_->{Active} } map { @{ $_->{ChildHandles} } } values %drivers ) {
        eval { $dbh->do("SELECT 'waiting for freno'") };
    }
    return;
}

# Asks once about each store, without taking a turn, and returns the first refusal.
sub refusal {
    my ($self) = @_;
    return $self->_first_refusal( @{ $self->{stores} } );
}

sub _first_refusal {
    my ( $self, @stores ) = @_;
    for my $store (@stores) {
        my $answer = $self->_ask( $store, 0 );
        return $answer if $answer->{status} != 200;
    }
    return;
}

sub _check_path {
    my ( $self, $store ) = @_;
    my @names = ( $self->{app}, $store =~ m{/} ? split m{/}, $store : ( 'mysql', $store ) );
    return join '/', '/check', map { s/([^A-Za-z0-9_.~:-])/sprintf '%%%02X', ord $1/ger } @names;
}

# With a wait, asks for a turn. A question that is wrong from the start ends the tool; later on it can be fixed.
sub _ask {
    my ( $self, $store, $wait ) = @_;
    if ( $self->{is_off} ) {
        _print_once("FRENO_URL is off, so $self->{app} writes to $store without asking");
        return { status => 200 };
    }
    my @query = $wait ? ( "worker=$PROCESS_TOKEN-$$", sprintf 'wait=%dms', ceil( 1000 * $wait ) ) : ();
    push @query, 'p=low' if ( $ENV{FRENO_PRIORITY} || '' ) eq 'low';
    my $answer = $self->_get( $self->_check_path($store) . ( @query ? '?' . join '&', @query : '' ), $wait );
    my $status = $answer->{status};
    $answer->{store} = $store;
    if ( $status =~ /^40[013]$/ || ( $answer->{Reason} || '' ) =~ /^NO_(SUCH_STORE|APP)$/ ) {
        die $self->_sentence($answer) unless $self->{understood}{$store};
    }
    elsif ( $status == 0 || $status == 404 ) {
        push @{ $self->{nodes} }, shift @{ $self->{nodes} };    # another node may know
    }
    elsif ( $status == 200 || $answer->{Reason} ) {

        # Without a reason, freno may not have looked at the login.
        $self->{understood}{$store} = 1;
    }
    return $answer;
}

# What freno says; a status of 0 if it says nothing. Follows no redirects, and believes no other server.
sub _get {
    my ( $self, $target, $wait ) = @_;
    my $node = $self->{nodes}[0];
    $self->{http}->timeout( SECONDS_TO_ANSWER + $wait );
    my ( $response, $is_late );
    for ( 1, 2 ) {
        my $asked = time;    # unlike _now, it goes on while the machine sleeps
        $response = $self->{http}->get("$node$target");
        $is_late  = time - $asked > SECONDS_TO_ANSWER + $wait;

        # This tool was suspended, or other addresses of the node took their time. It is connected to the right one.
        last unless $is_late && $response->{status} == 200;
    }
    my $status = $response->{status};
    my $body   = eval { JSON::PP::decode_json( $response->{content} ) };
    $node =~ s{//.*@}{//};
    return { status => 0, Message => "no freno node answers at $node (the answer came too late)" }
      if $is_late && $status == 200;

    # For Perl, the text "200" is the number 200.
    return { %$body, status => $status }
      if ref $body eq 'HASH'
      && $response->{content} =~ /"StatusCode"\s*:\s*$status\b/
      && $body->{StatusCode} eq $status;

    if ( $status == 599 ) {
        my $failure = $response->{content} =~ s/\s+\z//r;
        return { status => 0, Message => "no freno node answers at $node ($failure)" };
    }
    return {
        status  => $status =~ /^40[013]$/ ? $status : 0,
        Message => "$node answers $status, but not with a valid freno response",
    };
}

# Says why the tool waits, once for each reason, and that it goes on.
sub _tell {
    my ( $self, $refusal ) = @_;
    my $reason = $refusal ? $refusal->{Reason} || "status $refusal->{status}" : '';
    return if $reason eq $self->{told};
    $self->{told} = $reason;
    print STDERR $refusal ? $self->_sentence($refusal) : "freno: $self->{app} resumes on @{ $self->{stores} }\n";
    return;
}

# pt-archiver can load the plugin twice, for its source and for its destination.
sub _print_once {
    my ($line) = @_;
    state %is_printed;
    print STDERR "freno: $line\n" unless $is_printed{$line}++;
    return;
}

sub _sentence {
    my ( $self, $refusal ) = @_;
    my ( $why,  $hint )    = @$refusal{qw(Message Host)};
    $hint = 'FRENO_TOKEN' if $refusal->{status} == 401;
    ( $why, $hint ) = ( "held by the rule for $refusal->{Rule}", $refusal->{RuleReason} ) if $refusal->{Rule};
    $why = $refusal->{Message}      if $refusal->{Paused};
    $why = 'there is no such store' if ( $refusal->{Reason} || '' ) eq 'NO_SUCH_STORE';
    $why .= "; write $refusal->{SuggestedStore}" if $refusal->{SuggestedStore};
    $why .= " ($hint)"                           if $hint;
    $why =~ s/\s+/ /g;
    return "freno: $self->{app} must wait on $refusal->{store}: $why\n";
}

# The hooks that pt-archiver calls.
sub is_archivable      { return 1 }
sub before_begin       { }
sub before_insert      { }
sub before_bulk_insert { }
sub before_delete      { }
sub before_bulk_delete { }
sub custom_sth         { return }
sub custom_sth_bulk    { return }
sub after_finish       { return shift->end_turns }

1;
